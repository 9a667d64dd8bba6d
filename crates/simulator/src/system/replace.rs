//! Defines functions that replace those of the C library.

use std::ffi::{CStr, c_int};
use std::sync::atomic::{AtomicUsize, Ordering};

/// Defines each function for the whole program. In its body, the name after `with` is the C library's own function.
///
/// A function with a variable number of arguments is defined with all that it can have. Linux passes them like fixed
/// ones.
macro_rules! replace {
    ($($(#[$attribute:meta])* fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, with $original:ident $body:block)*) => {$(
        $(#[$attribute])*
        const _: () = {
            type Function = unsafe extern "C" fn($($type),*) -> $result;

            #[unsafe(no_mangle)]
            unsafe extern "C" fn $name($($argument: $type),*) -> $result {
                static FOUND: std::sync::atomic::AtomicUsize = std::sync::atomic::AtomicUsize::new(0);
                let $original = |$($argument: $type),*| {
                    let found = $crate::system::replace::find(&FOUND, concat!(stringify!($name), "\0"));
                    // SAFETY: the C library declares it with this type, and the arguments are those of the caller.
                    unsafe { std::mem::transmute::<usize, Function>(found)($($argument),*) }
                };
                $body
            }

            // The linker drops unreferenced symbols.
            #[used]
            static KEPT: Function = $name;
        };
    )*};
}

/// The address of the C library's own function. `name` ends with a zero byte.
///
/// `found` cannot be a `OnceLock`, because that blocks through a function that is replaced here.
pub(super) fn find(found: &AtomicUsize, name: &str) -> usize {
    let mut address = found.load(Ordering::Relaxed);
    if address == 0 {
        address = look_up(CStr::from_bytes_with_nul(name.as_bytes()).expect("it ends with a zero"));
        assert!(address != 0, "the C library has no function {name}");
        found.store(address, Ordering::Relaxed);
    }
    address
}

fn look_up(name: &CStr) -> usize {
    // Before glibc 2.36, `dlsym` finds the oldest version of these functions, which uses a different type of condition
    // variable.
    #[cfg(target_os = "linux")]
    if name.to_bytes().starts_with(b"pthread_cond_") {
        // SAFETY: both names are C strings.
        let found = unsafe { dlvsym(libc::RTLD_NEXT, name.as_ptr(), c"GLIBC_2.3.2".as_ptr()) };
        if !found.is_null() {
            return found as usize;
        }
    }
    // SAFETY: the name is a C string. The next definition after this program's is the library's.
    unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) as usize }
}

/// Fails as a C library function does: sets `errno`, and returns -1.
pub(super) fn fail<T: From<i8>>(error: c_int) -> T {
    // SAFETY: it is this thread's error number.
    unsafe {
        #[cfg(target_os = "linux")]
        let number = libc::__errno_location();
        #[cfg(target_os = "macos")]
        let number = libc::__error();
        *number = error;
    }
    T::from(-1)
}

#[cfg(target_os = "linux")]
unsafe extern "C" {
    /// Older versions of the crate `libc` lack it.
    fn dlvsym(
        library: *mut std::ffi::c_void,
        name: *const std::ffi::c_char,
        version: *const std::ffi::c_char,
    ) -> *mut std::ffi::c_void;
}
