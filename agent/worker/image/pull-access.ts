/** Who may use an image of one repository without asking its registry. */
export type PullAccess =
  /** It was pulled without credentials, or imported. */
  | 'anyone'
  /** Pods that have one of the pull secrets with which it was pulled. */
  | readonly CredentialHash[]

/** Identifies the pull secret and credentials used for one image. */
export interface CredentialHash {
  /** The secret's UID, which still matches after the password changes. */
  secret: string
  hash: string
}

/** The persistent record of the images that pods have pulled. */
export interface PullState {
  /** By image id and repository. */
  images: Record<string, Record<string, PullAccess>>
  /** Image names whose pull did not finish, so it is unknown whether the image arrived. */
  begun: string[]
}

/** An image as a container names it. */
export interface NamedImage {
  id: string
  /** Fully qualified: `docker.io/library/nginx:1`. */
  name: string
  /** `docker.io/library/nginx` */
  repository: string
  /** The names under which the runtime knows the image. */
  knownNames: readonly string[]
}

/** Beyond this limit an image's oldest credential hashes are dropped; pods with those credentials pull again. */
const maxProofs = 100

/**
 * Whether a container may use an image that is already present. An image with no recorded pull (imported, or pulled by
 * an older release) is open to all pods. Upstream: pullmanager with the policy NeverVerifyPreloadedImages.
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
  // An image ID or an unrecorded name could refer to another pod's private image.
  return knownNames.includes(name) || (images[id] === undefined && begun.length === 0)
}

/** The repository of a fully qualified image name. */
export const repositoryOf = (name: string): string => name.replace(/(:[^:@/]*)?(@[^@/]*)?$/, '')

/** The state after an image was pulled, with or without credentials. Drops the records of removed images. */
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
