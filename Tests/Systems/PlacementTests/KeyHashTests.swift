import Testing

@testable import Placement

@Suite("Hash functions give their authors' values")
struct KeyHashTests {
    /// SMHasher's verification value: a hash over the hashes of 256 inputs of all lengths, each with a seed of its own.
    private func verification(_ hash: (UnsafeRawBufferPointer, UInt32) -> [UInt8]) -> UInt32 {
        let input = (0...255).map { UInt8($0) }
        let all = input.withUnsafeBytes { input in
            (0...255).flatMap { hash(UnsafeRawBufferPointer(rebasing: input[..<$0]), 256 - UInt32($0)) }
        }
        let last = all.withUnsafeBytes { hash($0, 0) }
        return (0..<4).reduce(0) { $0 | UInt32(last[$1]) << UInt32(8 * $1) }
    }

    private func bytes<Word: FixedWidthInteger>(_ words: Word...) -> [UInt8] {
        words.flatMap { word in withUnsafeBytes(of: word.littleEndian) { Array($0) } }
    }

    @Test("MurmurHash2 and 3 pass SMHasher's verification")
    func murmur() {
        #expect(verification { bytes(MurmurHash2.hash32($0, seed: $1)) } == 0x2786_4C1E)
        #expect(verification { bytes(MurmurHash2.hash64($0, seed: UInt64($1))) } == 0x1F0D_3804)
        #expect(verification { bytes(MurmurHash3.hash32($0, seed: $1)) } == 0xB0F5_7EE3)
        #expect(
            verification {
                let (low, high) = MurmurHash3.hash128($0, seed: $1)
                return bytes(low, high)
            } == 0x6384_BA69)
    }

    @Test(
        "MD5 gives the digests of RFC 1321",
        arguments: [
            ("", "d41d8cd98f00b204e9800998ecf8427e"), ("a", "0cc175b9c0f1b6a831c399e269772661"),
            ("message digest", "f96b697d7cb7938d525a2f31aaf161d0"),
            (
                "12345678901234567890123456789012345678901234567890123456789012345678901234567890",
                "57edf4a22be3c955ac49da2e2107b67a"
            ),
        ])
    func md5(text: String, expected: String) {
        #expect(MD5.text(of: text) == expected)
    }

    @Test("MD5 pads inputs around a block's end", arguments: [55, 56, 63, 64, 65, 119, 120])
    func padding(length: Int) {
        let expected = [
            55: "ef1772b6dff9a122358552954ad0df65", 56: "3b0c8ac703f828b04c6c197006d17218",
            63: "b06521f39153d618550606be297466d5", 64: "014842d480b571495a4a0363793f7367",
            65: "c743a45e0d2e6a95cb859adae0248435", 119: "8a7bd0732ed6a28ce75f6dabc90e1613",
            120: "5f61c0ccad4cac44c75ff505e1f1e537",
        ]
        #expect(MD5.text(of: String(repeating: "a", count: length)) == expected[length])
    }

    @Test("FNV-1a gives the values on its authors' page")
    func fnv() {
        #expect(["", "a", "foobar"].map { KeyHash.fnv1aShort.hash($0) } == [0x811C_9DC5, 0xE40C_292C, 0xBF9C_F968])
        #expect(
            ["", "a", "foobar"].map { KeyHash.fnv1a.hash($0) }
                == [0xCBF2_9CE4_8422_2325, 0xAF63_DC4C_8601_EC8C, 0x8594_4171_F739_67E8])
    }

    @Test("SipHash-2-4 gives the values of its paper and reference program")
    func sipHash() {
        let key: (UInt64, UInt64) = (0x0706_0504_0302_0100, 0x0F0E_0D0C_0B0A_0908)
        let input = (0..<15).map { UInt8($0) }
        let values = [0, 1, 8, 15].map { length in
            input.withUnsafeBytes { SipHash.hash(UnsafeRawBufferPointer(rebasing: $0[..<length]), key: key) }
        }
        #expect(
            values == [
                0x726F_DB47_DD0E_0E31, 0x74F8_39C5_93DC_67FD, 0x93F5_F579_9A93_2462, 0xA129_CA61_49BE_45E5,
            ])
    }

    @Test("CRC-16 gives Redis Cluster's slots, and keys with one tag share one")
    func crc() {
        #expect(KeyHash.crc16.hash("123456789") == 0x31C3)
        #expect(KeyHash.crc16.hash("somekey") % 16_384 == 11_058)
        #expect(KeyHash.crc16.hash("foo{hash_tag}") % 16_384 == 2_515)
        #expect(KeyHash.crc16.hash("bar{hash_tag}x}") % 16_384 == 2_515)
        #expect(KeyHash.crc16.hash("{}a") != KeyHash.crc16.hash(""))
    }
}

extension MD5 {
    /// The digest in the usual hexadecimal form.
    static func text(of text: String) -> String {
        var text = text
        let digest = text.withUTF8 { MD5.digest(UnsafeRawBufferPointer($0)) }
        return [digest.a, digest.b, digest.c, digest.d].flatMap { word in
            withUnsafeBytes(of: word.littleEndian) { Array($0) }
        }.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
