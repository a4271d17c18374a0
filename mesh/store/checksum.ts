import type { StateEntry } from './state-entry.ts'

/**
 * A checksum of the whole state that is kept up to date change by change: the sum of its entries' checksums, so that their
 * order does not matter and one that goes is subtracted. It notices a mistake, not an attack.
 */
export class StateChecksum {
  #sum = 0

  get value(): number {
    return this.#sum
  }

  add(entry: StateEntry): void {
    this.#sum = (this.#sum + checksumOf(entry)) >>> 0
  }

  remove(entry: StateEntry): void {
    this.#sum = (this.#sum - checksumOf(entry)) >>> 0
  }
}

/**
 * Values are read through this copy, as little-endian words. A view of the value would need its `buffer`, for which JavaScriptCore
 * creates an object that stays.
 */
const chunkWords = new Int32Array(4096)
const chunk = new Uint8Array(chunkWords.buffer)
const { copy } = Buffer.prototype

function withChunk(start: number, words: number): number {
  let hash = start | 0
  for (let at = 0; at < words; at++) hash = Math.imul(hash ^ chunkWords[at]!, 0x01000193) ^ (hash >>> 15)
  return hash
}

/** FNV-1a over what an entry is, then mixed (the end of MurmurHash3), since sums of plain FNV differ too little. */
function checksumOf({ key, value, revision, created, expiresMs }: StateEntry): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193)
  for (const number of [revision, created, Math.round(expiresMs)]) {
    hash = Math.imul(hash ^ (number >>> 0), 0x01000193)
    hash = Math.imul(hash ^ Math.floor(number / 2 ** 32), 0x01000193)
  }
  const words = value.byteLength >>> 2
  for (let done = 0; done < words; done += chunkWords.length) {
    const count = Math.min(words - done, chunkWords.length)
    copy.call(value, chunk, 0, 4 * done, 4 * (done + count))
    hash = withChunk(hash, count)
  }
  for (let at = 4 * words; at < value.byteLength; at++) hash = Math.imul(hash ^ value[at]!, 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}

/** The state's checksum at a place in the log that every node finds by itself: where cluster time begins a new minute. */
export interface Checkpoint {
  /** Operations applied. */
  position: number
  checksum: number
}

const checkpointMs = 60_000
const keptCheckpoints = 10

/** This node's newest checkpoints. */
export class Checkpoints {
  readonly #kept: Checkpoint[] = []
  #minute: number | undefined

  /** Before each operation is applied, with its stamp; gives the checkpoint when there is one here. */
  before(position: number, timeMs: number, checksum: number): Checkpoint | undefined {
    const minute = Math.floor(timeMs / checkpointMs)
    const isFirst = this.#minute === undefined
    // An earlier one where cluster time was set back.
    const isNew = minute !== this.#minute
    if (isNew) this.#minute = minute
    // What was before a restart is not known: the first one may be in the middle of a minute.
    if (isFirst || !isNew) return undefined
    const checkpoint = { position, checksum }
    this.#kept.push(checkpoint)
    if (this.#kept.length > keptCheckpoints) this.#kept.shift()
    return checkpoint
  }

  at(position: number): Checkpoint | undefined {
    return this.#kept.find((checkpoint) => checkpoint.position === position)
  }
}

/**
 * Compares this node's checksum for one checkpoint with its peers'. The majority of the known checksums is right, and
 * the leader's side wins a tie. Returns `differs` only if other nodes agree against this node.
 */
export function compareChecksums(
  own: { id: string; checksum: number },
  others: ReadonlyMap<string, number>,
  leader: string | null,
): 'agrees' | 'differs' {
  const votes = new Map<number, number>([[own.checksum, 1]])
  for (const checksum of others.values()) votes.set(checksum, (votes.get(checksum) ?? 0) + 1)
  const most = Math.max(...votes.values())
  const winners = [...votes].filter(([, count]) => count === most).map(([checksum]) => checksum)
  if (!winners.includes(own.checksum)) return 'differs'
  if (winners.length === 1 || leader === own.id || leader === null) return 'agrees'
  const leaders = others.get(leader)
  return leaders === undefined || leaders === own.checksum ? 'agrees' : 'differs'
}
