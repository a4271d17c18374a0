/** Checks that the embedded parts of this executable work here: the native addons, the payload and its programs. */

import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { tryProgram } from '../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import { degraded, fail, ok } from '../../framework/command/check-result.ts'
import type { RequirementResult } from '../../framework/feature.ts'
import { embeddedPayload } from '../../payload/embedded.ts'
import { openPayload, type Payload } from '../../payload/payload.ts'

async function checkPart(item: string, cost: string, part: () => Promise<string>): Promise<RequirementResult> {
  try {
    return ok(item, await part())
  } catch (error) {
    return fail(item, (error as Error).message.split('\n')[0]!, cost)
  }
}

/** Signs and verifies a message with the native addon. */
async function trySodium(): Promise<string> {
  const { default: sodium } = await import('sodium-native')
  const publicKey = Buffer.alloc(sodium.crypto_sign_PUBLICKEYBYTES)
  const secretKey = Buffer.alloc(sodium.crypto_sign_SECRETKEYBYTES)
  const signature = Buffer.alloc(sodium.crypto_sign_BYTES)
  sodium.crypto_sign_keypair(publicKey, secretKey)
  sodium.crypto_sign_detached(signature, publicKey, secretKey)
  if (!sodium.crypto_sign_verify_detached(signature, publicKey, publicKey)) throw new Error('its signature is wrong')
  return 'signs and verifies'
}

/** Writes a Hypercore, reopens it and reads it. */
async function tryStore(directory: string): Promise<string> {
  const { default: Hypercore } = await import('hypercore')
  const { default: CoreStorage } = await import('hypercore-storage')
  const path = join(directory, `store-${process.pid}`)
  mkdirSync(path, { recursive: true, mode: 0o700 })
  try {
    const first = new Hypercore(new CoreStorage(path), {})
    await first.ready()
    await first.append(Buffer.from('skein'))
    await first.close()
    const second = new Hypercore(new CoreStorage(path), {})
    await second.ready()
    const block = await second.get(0)
    await second.close()
    if (block?.toString() !== 'skein') throw new Error('the written data could not be read back')
    return 'written, closed, opened, read'
  } finally {
    new OwnDirectory(directory).removeSync(path)
  }
}

/** The first line of `--version` of a program in the payload. */
async function programVersion(payload: Payload, program: string): Promise<string> {
  const env = { ...process.env, LD_LIBRARY_PATH: payload.path('lib') }
  const { exitCode, outcome, stdout, stderr } = await tryProgram([payload.path(program), '--version'], { env })
  const [line = ''] = stdout.split('\n')
  if (exitCode === 0 && line !== '') return line
  const said = stderr.trim().split('\n')[0]
  throw new Error(`${outcome}${said ? `: ${said}` : ''}`)
}

export interface PayloadCheck {
  findings: RequirementResult[]
  /** Undefined when there is none, or it could not be opened. */
  payload: Payload | undefined
}

/** `directory` is the node's data directory; the payload stays unpacked in it. */
export async function checkPayload(directory: string, payloadDirectory: string, log: Logger): Promise<PayloadCheck> {
  let payload: Payload | undefined
  const findings = [
    await checkPart('sodium', 'the node cannot create keys or join a cluster', trySodium),
    await checkPart('store', 'the node cannot store data', () => tryStore(directory)),
  ]
  if (embeddedPayload() === undefined) {
    const cost = 'built with SKEIN_PAYLOAD=none: specify an external runtime with --container-runtime-endpoint'
    return { findings: [...findings, degraded('payload', 'none', cost)], payload }
  }
  const cost = 'containers cannot run'
  findings.push(
    await checkPart('payload', cost, async () => {
      payload = await openPayload({ directory: payloadDirectory, log })
      return `${payload.manifest.files.length} files, ${payload.manifest.packages.length} packages`
    }),
  )
  const opened = payload
  if (opened) {
    for (const program of ['containerd', 'runc']) {
      findings.push(await checkPart(program, cost, async () => programVersion(opened, `bin/${program}`)))
    }
  }
  return { findings, payload }
}
