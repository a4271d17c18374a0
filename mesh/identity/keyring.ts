import { randomBytes } from 'node:crypto'
import type { KeyedCertificate } from './certificate.ts'
import { writePrivateFile } from './private-file.ts'

const yearMs = 365 * 24 * 3600_000
const authorityLifetimeMs = 30 * yearMs

/** A key that signs tokens; the newest one signs, all of them verify. PKCS #8 PEM, P-256. */
interface SigningKey {
  id: string
  privateKeyPem: string
  createdMs: number
}

/** The keys that a rotation replaces. Keys for other purposes are derived from `clusterSeed` or `authority`. */
interface Keys {
  /** Hex, 32 bytes: the cluster's own ed25519 key pair follows from it. */
  clusterSeed: string
  authority: KeyedCertificate
  serviceAccountKeys: SigningKey[]
  /** Hex: the public half of the recovery key (recovery-key.ts), if the cluster has one. */
  recoveryPublicKey?: string
}

/** The keys of the cluster's creation (number 1) or of one rotation. A key set never changes, except that it can gain a recovery key. */
export interface KeySet extends Keys {
  /** Ascending, with a gap where a rotation was abandoned. */
  number: number
  /** This set's CA, signed by the CA of the set before it. */
  crossCertificatePem?: string
  /** The earlier sets are known to somebody who must not have them. */
  followsExposure?: boolean
  /** The set was in use before it got its recovery key, so its earlier backups are named after its seed. */
  isRecoveryKeyAdded?: true
}

/** What every full peer of a cluster holds, and nobody else. Its own key fields are those of the active key set. */
export interface Keyring extends Keys {
  /** 2 with `rotation`, which earlier releases must not ignore. */
  format: 1 | 2
  clusterName: string
  operations: {
    /** Hex, 32 bytes: the operations core's key pair follows from it and the generation. */
    seed: string
    generation: number
    /**
     * Hex, 32 bytes, created by each restore or recovery. Its public key identifies that generation, whose number
     * repeats when a snapshot is restored twice. See rejoin/invitation.ts.
     */
    lineageSeed?: string
    /** The cluster was restored as a test, and the original may still run. It must not act in the original's name. */
    isPractice?: true
  }
  /** Absent until the first rotation, or until a recovery key is added. Read it through keys/key-sets.ts. */
  rotation?: {
    /** Oldest first. Old sets are kept, because stored data is encrypted with them. */
    sets: KeySet[]
    /** The number of the set that signs and encrypts. */
    active: number
    /** Sets with a lower number are retired: their signatures no longer count. */
    acceptedFrom: number
  }
}

export async function createKeyring(clusterName: string, nowMs: number): Promise<Keyring> {
  return {
    format: 1,
    clusterName,
    ...(await createKeys(`skein ${clusterName}`, nowMs)),
    operations: { seed: randomBytes(32).toString('hex'), generation: 1 },
  }
}

/** The keyring with which a restore or recovery continues. */
export function nextGeneration(keyring: Keyring): Keyring {
  const { seed, generation, isPractice } = keyring.operations
  const lineageSeed = randomBytes(32).toString('hex')
  return {
    ...keyring,
    operations: { seed, generation: generation + 1, lineageSeed, ...(isPractice && { isPractice }) },
  }
}

export async function createKeys(caName: string, nowMs: number): Promise<Keys> {
  // Loaded here, so that a thread that only reads a keyring does not load the X.509 library and need its polyfill.
  const { createCa } = await import('./certificate.ts')
  return {
    clusterSeed: randomBytes(32).toString('hex'),
    authority: await createCa(caName, nowMs, authorityLifetimeMs),
    serviceAccountKeys: [await createSigningKey(nowMs)],
  }
}

async function createSigningKey(nowMs: number): Promise<SigningKey> {
  const keys = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify'])
  const der = Buffer.from(await crypto.subtle.exportKey('pkcs8', keys.privateKey)).toString('base64')
  const privateKeyPem = `-----BEGIN PRIVATE KEY-----\n${der.match(/.{1,64}/g)!.join('\n')}\n-----END PRIVATE KEY-----\n`
  return { id: randomBytes(8).toString('hex'), privateKeyPem, createdMs: nowMs }
}

export function writeKeyring(path: string, keyring: Keyring): Promise<void> {
  return writePrivateFile(path, `${JSON.stringify(keyring, null, 2)}\n`)
}

/** Throws when the file is damaged or written by a newer build; its content never gets into the message. */
export function parseKeyring(path: string, text: string): Keyring {
  let keyring: Partial<Keyring>
  try {
    keyring = JSON.parse(text)
  } catch {
    throw new Error(
      `${path} is not a keyring (invalid JSON): restore it from a backup or start with an empty directory`,
    )
  }
  if (keyring.format !== 1 && keyring.format !== 2) {
    throw new Error(`${path} has format ${keyring.format}, this build supports 1 and 2: upgrade this node`)
  }
  for (const field of ['clusterName', 'clusterSeed', 'authority', 'serviceAccountKeys', 'operations'] as const) {
    if (keyring[field] === undefined) throw new Error(`${path} lacks ${field}: restore it from a backup`)
  }
  if (keyring.format === 2 && !keyring.rotation?.sets?.some(({ number }) => number === keyring.rotation?.active))
    throw new Error(`${path} lacks its active key set: restore it from a backup`)
  return keyring as Keyring
}
