import { createHash } from 'node:crypto'
import type { Client, ReadOptions, ResourceClient } from '../../../../api/client/client.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { FileRecord } from './plan.ts'
import { type RecordSummary, recordNamespace, recordType } from './shared/summary.ts'

export const recordSelector = `type=${recordType}`

const nameOf = (file: string): string =>
  `skein-manifest-${createHash('sha256').update(file).digest('hex').slice(0, 20)}`

/** The cluster's records as last read. They are Secrets, because a file's digest would allow guessing a weak password in it. */
export class Records {
  readonly byFile = new Map<string, FileRecord>()
  /** By the name of the Secret. */
  readonly #resourceVersions = new Map<string, string | undefined>()
  readonly #secrets: ResourceClient<Secret>

  private constructor(client: Client) {
    this.#secrets = client.resource(secrets, recordNamespace)
  }

  static async read(client: Client, options: ReadOptions = {}): Promise<Records> {
    const records = new Records(client)
    const { items } = await records.#secrets.list({ ...options, fieldSelector: recordSelector })
    for (const secret of items) records.#remember(secret)
    return records
  }

  /** Reads a record again from this node's replica, which is at least as new as the node's last write. */
  async refresh(file: string): Promise<FileRecord> {
    this.#remember(await this.#secrets.get(nameOf(file), { resourceVersion: '0' }))
    return this.byFile.get(file)!
  }

  /** Writes nothing if the record is unchanged. Throws ApiError 409 if another node has written it since it was read. */
  async save(record: FileRecord): Promise<void> {
    const { file, node, time, objects } = record
    if (Bun.deepEquals(record, this.byFile.get(file))) return
    const pendingCount = objects.filter(({ isPending }) => isPending).length
    const summary: RecordSummary = { file, node, time, objectCount: objects.length, pendingCount }
    const name = nameOf(file)
    const resourceVersion = this.#resourceVersions.get(name)
    const secret: Secret = {
      metadata: { name, resourceVersion, annotations: { [recordType]: JSON.stringify(summary) } },
      type: recordType,
      data: { record: Buffer.from(JSON.stringify(record)).toString('base64') },
    }
    this.#remember(await (resourceVersion ? this.#secrets.update(secret) : this.#secrets.create(secret)))
  }

  #remember({ metadata, data }: Secret): void {
    const { name = '', resourceVersion } = metadata!
    if (this.#resourceVersions.get(name) === resourceVersion) return
    this.#resourceVersions.set(name, resourceVersion)
    try {
      const record: FileRecord = JSON.parse(Buffer.from(data!.record!, 'base64').toString())
      const isValid = [...record.objects, ...record.orphans].every(({ apiVersion }) => typeof apiVersion === 'string')
      if (isValid && nameOf(record.file) === name) this.byFile.set(record.file, record)
    } catch {
      // A damaged record counts as deleted, and the next save overwrites it.
    }
  }
}
