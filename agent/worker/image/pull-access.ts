/** Who may use an image of one repository without asking its registry. */
export type PullAccess =
  /** It was pulled without credentials, or imported. */
  | 'anyone'
  /** Who has one of these, by which it was pulled. */
  | readonly CredentialHash[]

/** Of a pull secret, for one image. */
export interface CredentialHash {
  /** The secret's uid: it may have got a new password since. */
  secret: string
  hash: string
}

/** What was pulled by pods, as it is kept over restarts. */
export interface PullState {
  /** By image id and repository. */
  images: Record<string, Record<string, PullAccess>>
  /** Names whose pull did not end: whether it brought the image is not known. */
  begun: string[]
}

/** An image as a container names it. */
export interface NamedImage {
  id: string
  /** With all defaults: `docker.io/library/nginx:1`. */
  name: string
  /** `docker.io/library/nginx` */
  repository: string
  /** By which the runtime knows it. */
  knownNames: readonly string[]
}

/** Beyond it the oldest proofs of an image are forgotten: who has those asks the registry again. */
const maxProofs = 100

/**
 * Whether a container may use an image that is here. One that no pod has pulled came otherwise, and is everybody's:
 * imported, or pulled before this was remembered. Upstream: pullmanager with the policy NeverVerifyPreloadedImages.
 */
export function mayUseImage(
  { images, begun }: PullState,
  image: NamedImage,
  proofs: readonly CredentialHash[],
): boolean {
  const { id, name, repository, knownNames } = image
  const access = images[id]?.[repository]
  if (access === 'anyone') return true
  if (access !== undefined) {
    return access.some(({ secret, hash }) => proofs.some((proof) => proof.secret === secret || proof.hash === hash))
  }
  const isOf = (pulled: string) => pulled === name || (name.includes('@') && repositoryOf(pulled) === repository)
  if (begun.some(isOf)) return false
  // By its id, or a name that nobody gave it, an image of others could be meant.
  return knownNames.includes(name) || (images[id] === undefined && begun.length === 0)
}

/** Of a name with all defaults. */
export const repositoryOf = (name: string): string => name.replace(/(:[^:@/]*)?(@[^@/]*)?$/, '')

/** The state once an image was pulled, by whose proof, or without any. Of images that are gone nothing is kept. */
export function withPulled(
  { images, begun }: PullState,
  { id, name, repository }: Pick<NamedImage, 'id' | 'name' | 'repository'>,
  proof: CredentialHash | undefined,
  presentIds: ReadonlySet<string>,
): PullState {
  const kept = Object.entries(images).filter(([other]) => presentIds.has(other))
  const before = images[id]?.[repository] ?? []
  const access: PullAccess =
    before === 'anyone' || proof === undefined
      ? 'anyone'
      : [...before.filter(({ secret }) => secret !== proof.secret), proof].slice(-maxProofs)
  return {
    images: { ...Object.fromEntries(kept), [id]: { ...images[id], [repository]: access } },
    begun: begun.filter((other) => other !== name),
  }
}
