// Keyframes: copies of the engine's memory. Going back in time restores an earlier copy. A keyframe shares all
// unchanged pages with the previous one; the engine hashes each page to find them. A keyframe also contains the
// engine's table of references to JavaScript strings. Used by module.js and keyframing.js.

import { pack, unpack } from './packing.js';

/** Smaller pages mean less copying for each change, but more pages to track. */
const PAGE_BYTES = 4096;
const PAGE_INTS = PAGE_BYTES / 4;
/**
 * Adjacent pages are copied together, in pieces of at most this many. A piece is kept while any of its pages is in use.
 */
const PIECE_PAGES = 8;
/** The limit on the total size of all keyframes, excluding their page lists. */
export const KEYFRAMES_BYTES_MAX = 256 << 20;

/**
 * A piece of memory.
 * @typedef {object} Piece
 * @property {Int32Array | null} words its content, until it is packed; also kept after that if the keyframe is restored often
 * @property {Uint8Array | null} packed its content, once it is packed
 * @property {number} from its first page
 * @property {Int32Array} hashes of its pages
 * @property {number} uses the number of keyframe pages that refer to it
 */
/**
 * A keyframe: the piece that contains each page, `null` for an empty page, and the table of references.
 * @typedef {{ pieces: (Piece | null)[], references: unknown[] }} Keyframe
 */

export class Keyframes {
  /**
   * @param {WebAssembly.Memory} memory
   * @param {WebAssembly.Table} table
   * @param {() => number} pageHashes the address of the hashes: two 32-bit numbers for each page, both 0 for an empty one
   */
  constructor(memory, table, pageHashes) {
    this.memory = memory;
    this.table = table;
    this.pageHashes = pageHashes;
    /** @type {Map<number, Keyframe>} */
    this.keyframes = new Map();
    /** The keyframe that was taken or restored last. */
    /** @type {Keyframe | null} */
    this.last = null;
    /** The pieces that are not packed yet, oldest first. */
    /** @type {Set<Piece>} */
    this.unpacked = new Set();
    /** Buffer to unpack a piece into. */
    this.buffer = new Int32Array(PIECE_PAGES * PAGE_INTS);
    /** The size of all pieces. */
    this.bytes = 0;
  }

  /** @param {number} id */
  take(id) {
    const hashes = this.#hashes();
    const live = new Int32Array(this.memory.buffer);
    const count = hashes.length / 2;
    const known = this.last;
    /** @type {Keyframe['pieces']} */
    const pieces = new Array(count).fill(null);
    const isNew = (/** @type {number} */ page) =>
      page < count && !isEmpty(hashes, page) && !(known && hasPage(known, page, hashes));
    for (let page = 0; page < count; page += 1) {
      if (isEmpty(hashes, page)) continue;
      if (!isNew(page)) {
        pieces[page] = known?.pieces[page] ?? null;
        continue;
      }
      const from = page;
      while (page + 1 < from + PIECE_PAGES && isNew(page + 1)) page += 1;
      const words = live.slice(from * PAGE_INTS, (page + 1) * PAGE_INTS);
      const piece = {
        words,
        packed: null,
        from,
        hashes: hashes.slice(2 * from, 2 * page + 2),
        uses: 0,
      };
      pieces.fill(piece, from, page + 1);
    }
    for (const piece of pieces) {
      if (!piece) continue;
      // The piece is new, or all other keyframes that used it have been dropped.
      if (piece.uses === 0) {
        this.bytes += sizeOf(piece);
        if (!piece.packed) this.unpacked.add(piece);
      }
      piece.uses += 1;
    }
    const references = Array.from({ length: this.table.length }, (_, i) => this.table.get(i));
    this.last = { pieces, references };
    this.drop(id);
    this.keyframes.set(id, this.last);
  }

  /** @param {number} id */
  restore(id) {
    const keyframe = this.keyframes.get(id);
    if (!keyframe) throw new Error(`There is no keyframe ${id}.`);
    for (const [i, reference] of keyframe.references.entries()) this.table.set(i, reference);
    const hashes = this.#hashes();
    const live = new Int32Array(this.memory.buffer);
    /** The piece in the buffer. */
    /** @type {Piece | null} */
    let unpacked = null;
    for (const [page, piece] of keyframe.pieces.entries()) {
      if (hasPage(keyframe, page, hashes)) continue;
      const at = page * PAGE_INTS;
      if (!piece) {
        live.fill(0, at, at + PAGE_INTS);
        continue;
      }
      if (!piece.words && piece !== unpacked) {
        unpackPiece(piece, this.buffer);
        unpacked = piece;
      }
      const within = (page - piece.from) * PAGE_INTS;
      live.set((piece.words ?? this.buffer).subarray(within, within + PAGE_INTS), at);
    }
    this.last = keyframe;
  }

  /**
   * Keeps a keyframe unpacked, because it is restored often.
   * @param {number} id
   */
  unpack(id) {
    for (const piece of this.keyframes.get(id)?.pieces ?? []) {
      if (!piece || piece.words) continue;
      piece.words = new Int32Array(intsOf(piece));
      unpackPiece(piece, piece.words);
      this.bytes += piece.words.byteLength;
    }
  }

  /** @param {number} id */
  drop(id) {
    for (const piece of this.keyframes.get(id)?.pieces ?? []) {
      if (!piece) continue;
      piece.uses -= 1;
      if (piece.uses > 0) continue;
      this.bytes -= sizeOf(piece);
      this.unpacked.delete(piece);
    }
    this.keyframes.delete(id);
  }

  /**
   * Packs pieces, the oldest first.
   * @param {number} forMs the time limit
   */
  pack(forMs) {
    const end = performance.now() + forMs;
    for (const piece of this.unpacked) {
      if (performance.now() > end) return;
      this.bytes -= sizeOf(piece);
      piece.packed = pack(piece.words ?? this.buffer);
      piece.words = null;
      this.bytes += sizeOf(piece);
      this.unpacked.delete(piece);
    }
  }

  /** The hashes of the current memory. */
  #hashes() {
    const at = this.pageHashes();
    const { buffer } = this.memory;
    return new Int32Array(buffer, at, (2 * buffer.byteLength) / PAGE_BYTES).slice();
  }
}

/**
 * @param {Piece} piece
 * @param {Int32Array} words
 */
function unpackPiece(piece, words) {
  if (piece.packed) unpack(piece.packed, words.subarray(0, intsOf(piece)));
}

/** @param {Piece} piece */
function intsOf({ hashes }) {
  return (hashes.length / 2) * PAGE_INTS;
}

/** @param {Piece} piece */
function sizeOf({ words, packed }) {
  return (words?.byteLength ?? 0) + (packed?.byteLength ?? 0);
}

/**
 * @param {Int32Array} hashes
 * @param {number} page
 */
function isEmpty(hashes, page) {
  return hashes[2 * page] === 0 && hashes[2 * page + 1] === 0;
}

/**
 * Whether a page has the same hash in the keyframe and in `hashes`.
 * @param {Keyframe} keyframe
 * @param {number} page
 * @param {Int32Array} hashes
 */
function hasPage({ pieces }, page, hashes) {
  const piece = pieces[page];
  if (!piece) return isEmpty(hashes, page);
  const at = 2 * (page - piece.from);
  return hashes[2 * page] === piece.hashes[at] && hashes[2 * page + 1] === piece.hashes[at + 1];
}
