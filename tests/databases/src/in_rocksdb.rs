//! The system's RocksDB, through its C interface. The crate `rocksdb` would compile its own copy, which takes half an
//! hour on two cores.

use std::ffi::{CStr, CString, c_char, c_void};
use std::io;
use std::path::Path;
use std::{ptr, slice};

use crate::store::{Change, Database, Rows};

type Handle = *mut c_void;
type Error = *mut *mut c_char;

#[link(name = "rocksdb")]
unsafe extern "C" {
    fn rocksdb_options_create() -> Handle;
    fn rocksdb_options_set_create_if_missing(options: Handle, is_on: u8);
    fn rocksdb_options_set_write_buffer_size(options: Handle, bytes: usize);
    fn rocksdb_options_set_arena_block_size(options: Handle, bytes: usize);
    fn rocksdb_options_destroy(options: Handle);
    fn rocksdb_open(options: Handle, path: *const c_char, error: Error) -> Handle;
    fn rocksdb_close(database: Handle);

    fn rocksdb_writeoptions_create() -> Handle;
    fn rocksdb_writeoptions_set_sync(options: Handle, is_on: u8);
    fn rocksdb_writeoptions_destroy(options: Handle);
    fn rocksdb_writebatch_create() -> Handle;
    fn rocksdb_writebatch_put(
        batch: Handle,
        key: *const u8,
        key_size: usize,
        value: *const u8,
        size: usize,
    );
    fn rocksdb_writebatch_delete(batch: Handle, key: *const u8, key_size: usize);
    fn rocksdb_writebatch_destroy(batch: Handle);
    fn rocksdb_write(database: Handle, options: Handle, batch: Handle, error: Error);

    fn rocksdb_readoptions_create() -> Handle;
    fn rocksdb_readoptions_destroy(options: Handle);
    fn rocksdb_create_iterator(database: Handle, options: Handle) -> Handle;
    fn rocksdb_iter_seek_to_first(iterator: Handle);
    fn rocksdb_iter_valid(iterator: Handle) -> u8;
    fn rocksdb_iter_key(iterator: Handle, size: *mut usize) -> *const u8;
    fn rocksdb_iter_value(iterator: Handle, size: *mut usize) -> *const u8;
    fn rocksdb_iter_next(iterator: Handle);
    fn rocksdb_iter_get_error(iterator: Handle, error: Error);
    fn rocksdb_iter_destroy(iterator: Handle);
}

pub(crate) struct RocksDb {
    database: Handle,
    syncs: bool,
}

// SAFETY: any thread may use a RocksDB database.
unsafe impl Send for RocksDb {}

/// Calls a function that reports an error through its last argument.
fn attempt<T>(call: impl FnOnce(Error) -> T) -> io::Result<T> {
    let mut error = ptr::null_mut();
    let result = call(&raw mut error);
    match error.is_null() {
        true => Ok(result),
        // SAFETY: RocksDB has set it to a C string.
        false => Err(io::Error::other(unsafe { CStr::from_ptr(error) }.to_string_lossy())),
    }
}

impl Database for RocksDb {
    fn open(folder: &Path, is_safe: bool) -> io::Result<Self> {
        let path = CString::new(folder.as_os_str().as_encoded_bytes())?;
        // SAFETY: the options live until they are destroyed, and the path is a C string.
        let database = attempt(|error| unsafe {
            let options = rocksdb_options_create();
            rocksdb_options_set_create_if_missing(options, 1);
            // With the smallest memtables, short runs write tables and compact them.
            rocksdb_options_set_write_buffer_size(options, 64 << 10);
            rocksdb_options_set_arena_block_size(options, 4 << 10);
            let database = rocksdb_open(options, path.as_ptr(), error);
            rocksdb_options_destroy(options);
            database
        })?;
        Ok(Self { database, syncs: is_safe })
    }

    fn read_all(&self) -> io::Result<Rows> {
        // SAFETY: the database is open, and a key or a value is copied before the iterator moves.
        attempt(|error| unsafe {
            let options = rocksdb_readoptions_create();
            let (iterator, mut rows) =
                (rocksdb_create_iterator(self.database, options), Rows::new());
            rocksdb_iter_seek_to_first(iterator);
            while rocksdb_iter_valid(iterator) != 0 {
                let [key, value] = [rocksdb_iter_key, rocksdb_iter_value].map(|read| {
                    let mut size = 0;
                    let start = read(iterator, &raw mut size);
                    slice::from_raw_parts(start, size).to_vec()
                });
                rows.insert(String::from_utf8_lossy(&key).into_owned(), value);
                rocksdb_iter_next(iterator);
            }
            rocksdb_iter_get_error(iterator, error);
            rocksdb_iter_destroy(iterator);
            rocksdb_readoptions_destroy(options);
            rows
        })
    }

    fn commit(&mut self, changes: &[Change]) -> io::Result<()> {
        // SAFETY: the database is open, and the batch copies its keys and values.
        attempt(|error| unsafe {
            let (options, batch) = (rocksdb_writeoptions_create(), rocksdb_writebatch_create());
            rocksdb_writeoptions_set_sync(options, self.syncs.into());
            for (key, value) in changes {
                match value {
                    Some(value) => rocksdb_writebatch_put(
                        batch,
                        key.as_ptr(),
                        key.len(),
                        value.as_ptr(),
                        value.len(),
                    ),
                    None => rocksdb_writebatch_delete(batch, key.as_ptr(), key.len()),
                }
            }
            rocksdb_write(self.database, options, batch, error);
            rocksdb_writebatch_destroy(batch);
            rocksdb_writeoptions_destroy(options);
        })
    }
}

impl Drop for RocksDb {
    fn drop(&mut self) {
        // SAFETY: it is open, and nothing uses it afterwards.
        unsafe { rocksdb_close(self.database) };
    }
}
