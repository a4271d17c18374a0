/** Ownership records in the format of ExternalDNS's TXT registry. Pure. */
import { createHash } from 'node:crypto'
import { type DnsRecord, txtData, txtText, types } from '../../../../network/dns-update/messages.ts'
import type { ZoneSettings } from '../plan/settings.ts'

export const managedTypes = ['A', 'AAAA', 'CNAME'] as const
export type ManagedType = (typeof managedTypes)[number]

const heritage = 'heritage=external-dns'
const placeholder = '%{record_type}'
/** Without this label, a prefix would put the ownership record of the zone's own name outside the zone. */
const apexLabel = '_apex.'

/** Identifies the data that Skein wrote, so that it recognizes records that somebody has changed since. */
export function digestOf(records: readonly DnsRecord[]): string {
  const values = records.map(({ data }) => data.toString('hex')).sort()
  return createHash('sha256').update(values.join()).digest('hex').slice(0, 16)
}

/** Empty for any other record. `digest` is absent if ExternalDNS wrote the record. */
export function ownershipIn({ type, data }: DnsRecord): { owner?: string; digest?: string } {
  const fields = type === types.TXT ? txtText(data).replaceAll('"', '').split(',') : []
  const label = (name: string) => fields.find((field) => field.startsWith(`external-dns/${name}=`))?.split('=')[1]
  return fields.includes(heritage) ? { owner: label('owner'), digest: label('skein-digest') } : {}
}

export class TxtRegistry {
  readonly zone: string
  readonly owner: string
  readonly #template: string

  constructor({ zone, 'owner-id': owner = '', 'txt-prefix': prefix = '' }: ZoneSettings) {
    this.zone = zone
    this.owner = owner
    this.#template = prefix.includes(placeholder) ? prefix : `${prefix}${placeholder}-`
  }

  /** The name of the ownership record, such as `a-web.example.com`. */
  markerName(name: string, type: ManagedType): string {
    return this.#prefix(type) + (name === this.zone && !this.#template.endsWith('.') ? apexLabel : '') + name
  }

  /** The names whose ownership record would have this name. */
  namesMarkedBy(markerName: string): string[] {
    const prefixes = managedTypes.map((type) => this.#prefix(type)).filter((prefix) => markerName.startsWith(prefix))
    return prefixes.map((prefix) => markerName.slice(prefix.length).replace(apexLabel, ''))
  }

  /** The ownership record for the records of one name and type. */
  marker(type: ManagedType, resource: string, records: readonly DnsRecord[]): DnsRecord {
    const { name, ttl } = records[0]!
    const labels = [`owner=${this.owner}`, `resource=${resource}`, `skein-digest=${digestOf(records)}`]
    const text = [heritage, ...labels.map((label) => `external-dns/${label}`)].join()
    return { name: this.markerName(name, type), type: types.TXT, ttl, data: txtData(text) }
  }

  #prefix(type: ManagedType): string {
    return this.#template.replace(placeholder, type.toLowerCase())
  }
}
