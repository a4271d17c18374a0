import type { StatusDetails } from '../../../../api/object/api-error.ts'
import { isMapping, type ManifestObject, type ObjectName } from './parse.ts'

/** Sends a request through the API server's handler, so that admission, field validation and the audit log all apply. */
export type Send = (request: Request) => Promise<Response>

interface ServedResource {
  name: string
  kind: string
  namespaced: boolean
}

interface Refusal {
  message?: string
  reason?: string
  details?: StatusDetails
}

const origin = 'https://localhost'
const applyQuery = 'fieldManager=skein-manifests&force=true&fieldValidation=Strict'
const secretFields = ['apiVersion', 'kind', 'metadata', 'type', 'immutable', 'data', 'stringData']
const maxMessageLength = 500

/** Server-side apply for objects of any kind. It caches discovery, so use an instance for one pass only. */
export class ObjectApi {
  readonly #resources = new Map<string, ServedResource[]>()

  constructor(private readonly send: Send) {}

  /** Returns the API's warnings. Neither they nor an error quote a Secret. */
  async apply(object: ManifestObject): Promise<string | undefined> {
    const isSecret = object.kind === 'Secret' && object.apiVersion === 'v1'
    const response = await this.send(
      new Request(`${await this.#urlOf(object)}?${applyQuery}`, {
        method: 'PATCH',
        headers: { 'content-type': 'application/apply-patch+yaml' },
        body: JSON.stringify(isSecret ? withEncodedData(object.body) : object.body),
      }),
    )
    const result = (await response.json()) as Refusal & { metadata?: { deletionTimestamp?: string } }
    if (!response.ok)
      throw new Error((isSecret ? secretRefusal(result) : String(result.message)).slice(0, maxMessageLength))
    if (result.metadata?.deletionTimestamp) throw new Error('it is being deleted, and will be created again afterwards')
    return isSecret ? undefined : response.headers.get('warning')?.slice(0, maxMessageLength)
  }

  /** In this node's replica. */
  async exists(object: ObjectName): Promise<boolean> {
    // A kind that is no longer served has no objects.
    const url = await this.#urlOf(object).catch(() => undefined)
    return url !== undefined && (await this.#get(`${url}?resourceVersion=0`)) !== undefined
  }

  async #get<Body>(url: string): Promise<Body | undefined> {
    const response = await this.send(new Request(url))
    const text = await response.text()
    return response.ok ? JSON.parse(text) : undefined
  }

  async #urlOf({ apiVersion, kind, namespace = 'default', name }: ObjectName): Promise<string> {
    const base = `${origin}/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`
    const resources =
      this.#resources.get(base) ?? (await this.#get<{ resources?: ServedResource[] }>(base))?.resources ?? []
    this.#resources.set(base, resources)
    const resource = resources.find((each) => each.kind === kind && !each.name.includes('/'))
    if (resource)
      return `${base}/${resource.namespaced ? `namespaces/${namespace}/` : ''}${resource.name}/${encodeURIComponent(name)}`
    throw new Error(`the cluster has no kind ${kind} in ${apiVersion}: check the spelling, or install its CRD`)
  }
}

/** Moves `stringData` to `data`. Otherwise server-side apply would keep a key that was removed from the file. */
function withEncodedData({ stringData, data, ...rest }: ManifestObject['body']): object {
  const unknownField = Object.keys(rest).find((field) => !secretFields.includes(field) && /^\w+$/.test(field))
  if (unknownField) throw new Error(`unknown field ${unknownField}`)
  const entriesOf = (field: string, values: unknown): [string, string][] => {
    const entries = isMapping(values) ? Object.entries(values) : undefined
    if (entries?.every(([, value]) => typeof value === 'string')) return entries as [string, string][]
    throw new Error(`${field} must map keys to strings: put numbers, booleans and empty values in quotes`)
  }
  const encoded = entriesOf('data', data ?? {})
  const isBase64 = (text: string) => text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text)
  if (!encoded.every(([, value]) => isBase64(value.replaceAll('\n', '')))) {
    throw new Error('a value in data is not base64: encode it, or use stringData')
  }
  for (const [key, value] of entriesOf('stringData', stringData ?? {}))
    encoded.push([key, Buffer.from(value).toString('base64')])
  return encoded.length > 0 ? { ...rest, data: Object.fromEntries(encoded) } : rest
}

/** Validation, policies and webhooks may quote values in any form, so only the reason and field names are kept. */
function secretRefusal({ reason, details }: Refusal): string {
  if (reason === 'NotFound' && details?.kind === 'namespaces') return 'its namespace does not exist'
  const fields = (details?.causes ?? []).flatMap(
    ({ field = '' }) => /^(?:data|type|immutable|metadata\.\w+)/.exec(field) ?? [],
  )
  const summary = [/^[A-Za-z]+$/.test(reason ?? '') ? reason : 'Error', ...new Set(fields)].join(' ')
  return `the API refused it (${summary}): for the full message, run kubectl apply --server-side --dry-run=server -f on the file`
}
