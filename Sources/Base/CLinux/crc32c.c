#include "clinux_crc32c.h"

#if defined(__x86_64__)
#include <immintrin.h>

// The instruction takes three cycles, but one can start in every cycle. So three parts of the input are summed side by
// side, and joined by carry-less multiplication (Gopal et al., "Fast CRC Computation for iSCSI Polynomial Using CRC32
// Instruction", 2011).
__attribute__((target("sse4.2,pclmul"))) uint32_t clinux_crc32c_lanes(
    uint32_t crc, const uint8_t *bytes, size_t count) {
    // Entry n is x^(64n + 31) modulo the polynomial, with its bits reversed. It moves a sum past n + 1 words.
    static const uint32_t shifts[64] = {
        0x00000001u, 0x493c7d27u, 0xf20c0dfeu, 0xba4fc28eu, 0x3da6d0cbu, 0xddc0152bu, 0x1c291d04u, 0x9e4addf8u,
        0x740eef02u, 0x39d3b296u, 0x083a6eecu, 0x0715ce53u, 0xc49f4f67u, 0x47db8317u, 0x2ad91c30u, 0x0d3b6092u,
        0x6992cea2u, 0xc96cfdc0u, 0x7e908048u, 0x878a92a7u, 0x1b3d8f29u, 0xdaece73eu, 0xf1d0f55eu, 0xab7aff2au,
        0xa87ab8a8u, 0x2162d385u, 0x8462d800u, 0x83348832u, 0x71d111a8u, 0x299847d5u, 0xffd852c6u, 0xb9e02b86u,
        0xdcb17aa4u, 0x18b33a4eu, 0xf37c5aeeu, 0xb6dd949bu, 0x6051d5a2u, 0x78d9ccb7u, 0x18b0d4ffu, 0xbac2fd7bu,
        0x21f3d99cu, 0xa60ce07bu, 0x8f158014u, 0xce7f39f4u, 0xa00457f7u, 0x61d82e56u, 0x8d6d2c43u, 0xd270f1a2u,
        0x00ac29cfu, 0xc619809du, 0xe9adf796u, 0x2b3cac5du, 0x96638b34u, 0x65863b64u, 0xe0e9f351u, 0x1b03397fu,
        0x9af01f2du, 0xebb883bdu, 0x2cff42cfu, 0xb3e32c28u, 0x88f25a3au, 0x064f7f26u, 0x4e36f0b0u, 0xdd7e3b0cu,
    };
    while (count >= 256) {
        size_t words = count >= 24 * 32 ? 32 : count / 24;
        uint64_t first = crc, second = 0, third = 0, word;
        for (size_t i = 0; i < words; i++, bytes += 8) {
            memcpy(&word, bytes, 8);
            first = _mm_crc32_u64(first, word);
            memcpy(&word, bytes + 8 * words, 8);
            second = _mm_crc32_u64(second, word);
            memcpy(&word, bytes + 16 * words, 8);
            third = _mm_crc32_u64(third, word);
        }
        __m128i sums = _mm_set_epi64x((long long)second, (long long)first);
        __m128i factors = _mm_set_epi64x(shifts[words - 1], shifts[2 * words - 1]);
        __m128i moved = _mm_xor_si128(
            _mm_clmulepi64_si128(sums, factors, 0x00), _mm_clmulepi64_si128(sums, factors, 0x11));
        crc = (uint32_t)(_mm_crc32_u64(0, (uint64_t)_mm_cvtsi128_si64(moved)) ^ third);
        bytes += 16 * words;
        count -= 24 * words;
    }
    return clinux_crc32c_hardware(crc, bytes, count);
}
#elif defined(__aarch64__)
#include <sys/auxv.h>

int clinux_has_crc32c(void) { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
#endif
