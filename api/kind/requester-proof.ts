import type { Store } from '../../mesh/store/store.ts'
import type { Strategy } from '../resource/definition.ts'
import type { CertificateSigningRequest } from '../schema/generated/types/certificates-v1.ts'

/** Longer than any request for a certificate is kept that waits to be signed. */
const keptMs = 7 * 24 * 3600_000

const keyOf = (uid: string | undefined) => `requesters/${uid}`

/**
 * Written beside a request for a certificate by the server that knows who asks. An earlier release stored what the request says
 * of that itself, and wrote no such key. No client can write one.
 */
export const proveRequester: NonNullable<Strategy['allocate']> = (object, current, draft) => {
  if (!object) draft.changes.push({ key: keyOf(current?.metadata.uid), value: null })
  else if (!current)
    draft.changes.push({ key: keyOf(object.metadata.uid), value: digestOf(object.spec), ttlMs: keptMs })
}

/** Whether who asks, and for what, is as the server wrote it down. */
export async function isRequesterProven(
  store: Pick<Store, 'get'>,
  { metadata, spec }: CertificateSigningRequest,
): Promise<boolean> {
  const proof = await store.get(keyOf(metadata?.uid))
  return proof !== undefined && digestOf(spec).equals(proof.value)
}

function digestOf(spec: object | undefined): Buffer {
  const { signerName, request, usages, expirationSeconds, username, uid, groups, extra } = (spec ?? {}) as Partial<
    CertificateSigningRequest['spec']
  >
  const more = Object.entries(extra ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const all = [signerName, request, usages ?? [], expirationSeconds, username, uid, groups ?? [], more]
  return new Bun.CryptoHasher('sha256').update(JSON.stringify(all)).digest()
}
