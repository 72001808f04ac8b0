// zlib, for input files that are compressed with gzip.
#include <zlib.h>
