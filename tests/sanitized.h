// Whether the tests run under a sanitizer, which is slower and takes memory of its own.
#ifndef GYRE_TESTS_SANITIZED_H_
#define GYRE_TESTS_SANITIZED_H_

namespace gyre::testing {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kSanitized = true;
#elif defined(__has_feature)
inline constexpr bool kSanitized =
    __has_feature(address_sanitizer) || __has_feature(thread_sanitizer);
#else
inline constexpr bool kSanitized = false;
#endif

// A seeded test tries this part of its seeds or fault points. The optimised build tries them all,
// but only the sanitized builds have DCHECKs; those checks see the sample alone.
inline constexpr int kSampleDivisor = kSanitized ? 10 : 1;

}  // namespace gyre::testing

#endif  // GYRE_TESTS_SANITIZED_H_
