// libsodium: SHA-256, its HMAC, and a comparison in constant time.
#include <sodium.h>
