import b4a from 'b4a'
import { Decoder, Encoder } from 'cbor-x'
import { Damaged } from '../../log/codec/damaged.ts'
import { assertKnownLevel } from '../../log/codec/feature-level.ts'
import type { StateEntry } from '../state-entry.ts'
import type { ImagePage, ImageRow, ImageTable } from '../view/image-pages.ts'
import type { ViewPosition } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import type { Section } from './image-file.ts'

/** The first section of an image. Fields only get added. */
export interface ImageHeader {
  position: ViewPosition
  /** What a node must know to go on from it. */
  featureLevel: number
  /** Whether it holds what was before, beside what is. */
  history: boolean
  /** What those above the store want to know of it, such as the cluster's name. */
  about: Record<string, string | number>
}

const pageRows = 1000
const pageBytes = 1024 * 1024
const decoder = new Decoder({ useRecords: false, structures: [], structuredClone: false })
const encoder = new Encoder({ useRecords: false, structures: [], structuredClone: false })

const historyTables: readonly ImageTable[] = ['changes', 'blocks', 'recent', 'expiries', 'moved']

/** The store at one moment. Its values come from memory, because the view only refers to blocks that may be cleared meanwhile. */
interface ImageSource {
  view: View
  entries: readonly StateEntry[]
  /** The number of blocks that led to these entries. */
  applied: number
}

/**
 * The state at one moment, as sections, while writes go on. With history it is all that a node needs to go on from there
 * with the operations from `position.applied` on; without, what a cluster that begins anew needs.
 */
export async function* imageSections(
  now: () => ImageSource,
  log: { readonly featureLevel: number },
  history: boolean,
  about: ImageHeader['about'],
): AsyncGenerator<Section> {
  const { view, entries, applied } = now()
  const { image, position } = await view.beginImage()
  try {
    if (position.applied !== applied) throw new Error('the state of this node is being replaced: try again')
    // Read after the image was begun: whatever is in it may be of this level.
    const { featureLevel } = log
    const header: ImageHeader = { position, featureLevel, history, about }
    yield { kind: 'header', payload: Buffer.from(JSON.stringify(header)) }
    yield* entrySections(entries)
    for (const table of history ? historyTables : []) {
      let after: ImageRow | null = null
      for (;;) {
        const page: ImagePage | undefined = await view.imagePage(image, table, after, pageRows, pageBytes)
        if (page === undefined) break
        yield { kind: table, payload: page.payload }
        after = page.after
      }
    }
  } finally {
    await view.endImage(image)
  }
}

async function* entrySections(entries: readonly StateEntry[]): AsyncGenerator<Section> {
  for (let next = 0; next < entries.length;) {
    const rows: ImageRow[] = []
    for (let sizeBytes = 0; next < entries.length && rows.length < pageRows && sizeBytes < pageBytes;) {
      const { key, value, revision, created, expiresMs } = entries[next++]!
      // A copy, because the encoder would give the state's own value a permanent ArrayBuffer.
      rows.push([key, new Uint8Array(value), revision, created, expiresMs])
      sizeBytes += value.length
    }
    yield { kind: 'entries', payload: new Uint8Array(encoder.encode(rows)) }
    await new Promise(setImmediate)
  }
}

export function decodeHeader({ kind, payload }: Section): ImageHeader {
  if (kind !== 'header') throw new Damaged('the backup does not begin with its header')
  const header = JSON.parse(b4a.toString(payload)) as ImageHeader
  assertKnownLevel('the backup', header.featureLevel)
  return header
}

/** The rows of a section that holds a table. */
export function decodeRows({ kind, payload }: Section): ImageRow[] {
  let rows: unknown
  try {
    rows = decoder.decode(payload)
  } catch {
    // Said below, for all that is no list of rows.
  }
  if (Array.isArray(rows) && rows.every(Array.isArray)) return rows as ImageRow[]
  throw new Damaged(`the ${kind} of the backup cannot be read: it was changed or is damaged`)
}
