/** A fully qualified image name, as containerd and Docker interpret it. */
export interface ImageReference {
  /** Registry host, e.g. `docker.io`. */
  host: string
  /** e.g. `library/nginx`. */
  repository: string
  tag?: string
  /** e.g. `sha256:...`. */
  digest?: string
}

/** Parses `nginx`, `user/app:1` or `registry:5000/app@sha256:...`; undefined if the text is not an image name. */
export function parseReference(text: string): ImageReference | undefined {
  const [place = '', digest, ...others] = text.split('@')
  if (others.length > 0 || (digest !== undefined && !isDigest(digest))) return undefined
  const colon = place.lastIndexOf(':')
  const hasTag = colon > 0 && isTag(place.slice(colon + 1))
  const name = hasTag ? place.slice(0, colon) : place
  const tag = hasTag ? place.slice(colon + 1) : undefined
  const slash = name.indexOf('/')
  const first = slash < 0 ? '' : name.slice(0, slash)
  const hasHost = first.includes('.') || first.includes(':') || first === 'localhost'
  const host = hasHost && first !== 'index.docker.io' ? first : 'docker.io'
  let repository = hasHost ? name.slice(slash + 1) : name
  if (host === 'docker.io' && !repository.includes('/')) repository = `library/${repository}`
  if (!repository.split('/').every((part) => /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/.test(part))) return undefined
  // That would be an image's id.
  if (/^[0-9a-f]{64}$/.test(place)) return undefined
  return { host, repository, tag: tag ?? (digest ? undefined : 'latest'), digest }
}

const isTag = (text: string) => text.length <= 128 && /^\w[\w.-]*$/.test(text)
const isDigest = (text: string) => /^[a-z0-9]+:[0-9a-f]+$/.test(text) && text.length - text.indexOf(':') > 32

export function formatReference({ host, repository, tag, digest }: ImageReference): string {
  return `${host}/${repository}${tag ? `:${tag}` : ''}${digest ? `@${digest}` : ''}`
}

/** Upstream's default when a container names no pull policy: pull `latest` always, anything else once. */
export function defaultPullPolicy(image: string): 'Always' | 'IfNotPresent' {
  const reference = parseReference(image)
  return reference && !reference.digest && reference.tag === 'latest' ? 'Always' : 'IfNotPresent'
}
