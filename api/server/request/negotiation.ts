import { ApiError } from '../../object/api-error.ts'

export type MediaType = 'json' | 'yaml' | 'protobuf'

/** What the client wants to get: the encoding, and the objects as they are, as a Table, or only their metadata. */
export interface Format {
  mediaType: MediaType
  as?: 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList'
  /** Of a Table for older clients; it differs in its name alone. */
  tableVersion?: 'meta.k8s.io/v1beta1'
}

const mediaTypes = new Map<string, MediaType>([
  ['application/json', 'json'],
  ['application/yaml', 'yaml'],
  ['application/vnd.kubernetes.protobuf', 'protobuf'],
  ['application/*', 'json'],
  ['*/*', 'json'],
])

export const contentTypes: Record<MediaType, string> = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: 'application/vnd.kubernetes.protobuf',
}

const asJson: Format = { mediaType: 'json' }

/**
 * The first of the accepted types we can give, by preference. Tables are not given as protobuf; neither they nor metadata of what is
 * no stored object (`hasForms` false): a client that asks for them names plain JSON next. Throws ApiError 406 when there
 * is none.
 */
export function negotiate(accept: string | null, hasForms = true): Format {
  if (!accept || accept === '*/*' || accept === 'application/json') return asJson
  const wanted = accept
    .split(',')
    .map((part) => parseClause(part))
    .sort((a, b) => b.quality - a.quality)
  for (const { type, parameters } of wanted) {
    const mediaType = mediaTypes.get(type)
    if (!mediaType) continue
    const as = parameters.get('as')
    if (as === undefined) return { mediaType }
    const isKnown = as === 'Table' || as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList'
    if (!hasForms || !isKnown || (as === 'Table' && mediaType === 'protobuf')) continue
    const version = `${parameters.get('g')}/${parameters.get('v')}`
    if (version === 'meta.k8s.io/v1') return { mediaType, as }
    if (version === 'meta.k8s.io/v1beta1' && as === 'Table') return { mediaType, as, tableVersion: version }
  }
  throw new ApiError(
    406,
    'NotAcceptable',
    `only the following media types are accepted: ${Object.values(contentTypes).join(', ')}`,
  )
}

function parseClause(text: string): { type: string; parameters: Map<string, string>; quality: number } {
  const [type = '', ...rest] = text.split(';').map((part) => part.trim())
  const parameters = new Map(
    rest.map((part): [string, string] => {
      const at = part.indexOf('=')
      return at < 0 ? [part, ''] : [part.slice(0, at).trim(), part.slice(at + 1).trim()]
    }),
  )
  const quality = Number(parameters.get('q') ?? '1')
  return { type: type.toLowerCase(), parameters, quality: Number.isFinite(quality) ? quality : 0 }
}
