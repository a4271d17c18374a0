import type { Entry, Revision } from '../../../mesh/store/store.ts'
import { noteGarbage } from '../../../mesh/thread/large-garbage.ts'
import { parseExactJson } from '../../object/long-number.ts'
import type { ApiObject } from '../../object/object.ts'
import { FieldsText } from '../../patch/created-fields.ts'
import { briefMetadataText } from './stored-metadata.ts'

const decoder = new TextDecoder()
/** In place of `subarray`, which gives a value an ArrayBuffer for good: the collector looks at each in its longest pause. */
const { copy, includes, toString: decode } = Buffer.prototype as Buffer
const metadataMark = Buffer.from('"metadata":{')
/** `"resourceVersion":"",` and the digits of the largest safe integer. */
const versionRoom = 40
const quote = 0x22
/** About this many searches of an object's bytes cost as much as parsing it. */
const searchesPerParse = 16
/** Longer metadata is mostly an annotation with a copy of the object, which should be compressed too. */
const maxKeptMetadata = 1024
/** In text before spec and status nothing else can be it: labels and annotations are strings. */
const fieldsMark = '"fieldsV1":0'

/**
 * How an object is stored: JSON, the fields in the order kind, apiVersion, metadata, rest, and without
 * resourceVersion: that is the revision of the key, written in when the object is served.
 */
export function storedBytes(object: ApiObject): Uint8Array {
  const { kind, apiVersion, metadata, ...rest } = object
  const { resourceVersion: _, ...storedMetadata } = metadata
  const { managedFields } = storedMetadata as { managedFields?: { fieldsV1?: unknown }[] }
  const only = managedFields?.length === 1 ? managedFields[0] : undefined
  const stored = { kind, apiVersion, metadata: storedMetadata, ...rest }
  if (!(only?.fieldsV1 instanceof FieldsText)) return Buffer.from(JSON.stringify(stored))
  // Half of a new object is its fieldsV1, which is text already: it goes in as it is, in the place of a number.
  const { text: fields } = only.fieldsV1
  const json = JSON.stringify({ ...stored, metadata: { ...storedMetadata, managedFields: [{ ...only, fieldsV1: 0 }] } })
  const place = json.indexOf(fieldsMark) + fieldsMark.length
  const head = json.slice(0, place - 1)
  const tail = json.slice(place)
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(json) - 1 + Buffer.byteLength(fields))
  let end = bytes.write(head)
  end += bytes.write(fields, end)
  bytes.write(tail, end)
  return bytes
}

export type SearchPlace = 'metadata' | 'anywhere'

/** One object as the cache holds it: bytes, parsed only when somebody must look inside. Its content never changes. */
export class Item {
  #object: WeakRef<ApiObject> | undefined
  #knownMetadataAt = 0
  #searches = 0
  #bytes: Uint8Array | Pick<Entry, 'value'>
  /** The JSON of `briefMetadata` if the bytes are compressed, so that informers and label selectors need not decompress them. */
  #metadata: Uint8Array | undefined
  /** Of `value`. */
  readonly sizeBytes: number

  constructor(
    /** The store's key. */
    readonly key: string,
    /** '' for cluster-scoped objects. */
    readonly namespace: string,
    readonly name: string,
    value: Uint8Array,
    readonly revision: Revision,
  ) {
    this.#bytes = value
    this.sizeBytes = value.length
  }

  /** As stored: without resourceVersion. Owned by the store, read only. Reading it may decompress it. */
  get value(): Uint8Array {
    return this.#bytes instanceof Uint8Array ? this.#bytes : this.#bytes.value
  }

  /** Drops the bytes in favour of the store's compressed entry, which must have the same value. */
  readFrom(entry: Pick<Entry, 'value'>): void {
    const text = this.#briefMetadataText()
    if (text.length <= maxKeptMetadata) this.#metadata = Buffer.from(text)
    this.#bytes = entry
  }

  /** Shared: must not be changed. */
  get object(): ApiObject {
    const known = this.#object?.deref()
    if (known) return known
    const object = this.parse()
    this.#object = new WeakRef(object)
    return object
  }

  /** A fresh copy for the caller to change. */
  parse(): ApiObject {
    noteGarbage(this.sizeBytes)
    const object = parseExactJson(decoder.decode(this.value)) as ApiObject
    object.metadata.resourceVersion = String(this.revision)
    return object
  }

  /** A fresh copy of the metadata without managed fields. The rest of the object is not parsed. */
  briefMetadata(): ApiObject['metadata'] {
    const metadata = JSON.parse(this.#briefMetadataText())
    metadata.resourceVersion = String(this.revision)
    return metadata
  }

  #briefMetadataText(): string {
    if (this.#metadata) return decode.call(this.#metadata)
    return briefMetadataText(this.value, this.#metadataAt() + metadataMark.length)
  }

  /**
   * Whether the stored JSON contains these bytes: a cheap filter for the objects that are worth parsing. With `metadata`,
   * it may search only what `briefMetadata` has.
   */
  mentions(bytes: Uint8Array, place: SearchPlace = 'anywhere'): boolean {
    return includes.call((place === 'metadata' && this.#metadata) || this.value, bytes, 'utf8')
  }

  /**
   * Like `mentions`, but true without a search where reading `object` is cheaper: if it is parsed already, or if many
   * callers ask, as the watches of a thousand clients do.
   */
  mayMention(bytes: Uint8Array, place: SearchPlace): boolean {
    return (
      this.#object?.deref() !== undefined || ++this.#searches % searchesPerParse === 0 || this.mentions(bytes, place)
    )
  }

  /** The object as JSON with its resourceVersion, without parsing it. */
  json(): Buffer {
    const json = Buffer.allocUnsafeSlow(this.sizeBytes + this.#versionText().length)
    this.#splice(json, 0, 0)
    return json
  }

  /** Room that `writeListed` needs at most. */
  get listedRoom(): number {
    return this.sizeBytes + versionRoom
  }

  /** Writes the whole object; says where it ends. */
  writeWhole(target: Buffer, at: number): number {
    return this.#splice(target, at, 0)
  }

  /** Writes the object as it stands in a typed list, without kind and apiVersion; says where it ends. */
  writeListed(target: Buffer, at: number): number {
    const start = this.#metadataAt() - 1
    const end = this.#splice(target, at, start)
    target[at] = 0x7b
    return end
  }

  /** Copies from `start` on, with the resourceVersion put in; says where it ends. */
  #splice(target: Buffer, at: number, start: number): number {
    const { value } = this
    const split = this.#metadataAt() + metadataMark.length
    let end = at + copy.call(value, target, at, start, split)
    end += target.write(this.#versionText(split), end, 'latin1')
    return end + copy.call(value, target, end, split)
  }

  #versionText(split = this.#metadataAt() + metadataMark.length): string {
    return `"resourceVersion":"${this.revision}"${this.value[split] === 0x7d ? '' : ','}`
  }

  /** After `{"kind":"..","apiVersion":"..",`, whose names hold no quotes: looking for it costs more than counting. */
  #metadataAt(): number {
    if (this.#knownMetadataAt > 0) return this.#knownMetadataAt
    const { value } = this
    let at = 0
    for (let quotes = 0; quotes < 8 && at < value.length; at++) if (value[at] === quote) quotes++
    at++
    for (let index = 0; index < metadataMark.length; index++) {
      if (value[at + index] !== metadataMark[index]) throw new Error(`${this.key} is not in stored form`)
    }
    this.#knownMetadataAt = at
    return at
  }

  /** The same state under another resourceVersion: what a DELETED event shows. */
  at(revision: Revision): Item {
    const item = new Item(this.key, this.namespace, this.name, this.value, revision)
    item.#bytes = this.#bytes
    item.#metadata = this.#metadata
    return item
  }
}
