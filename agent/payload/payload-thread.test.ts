import { afterAll, expect } from 'bun:test'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { testIf } from '../../test/lab/conditional.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { embeddedPayload } from './embedded.ts'
import { openPayloadInThread } from './payload-thread.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-payload-thread-'))
afterAll(() => rmSync(directory, { recursive: true }))

testIf(embeddedPayload() !== undefined, 'needs scripts/build')(
  'the runtime is opened on a thread of its own, and given up when the node stops',
  async () => {
    const stopping = new AbortController()
    const first = openPayloadInThread(join(directory, 'payload'), silentLogger, stopping.signal)
    stopping.abort(new Error('stopped'))
    expect(await failureOf(first)).toMatchObject({ message: 'stopped' })
    const payload = await openPayloadInThread(join(directory, 'payload'), silentLogger, new AbortController().signal)
    expect(payload.action).toBe('unpacked')
    expect(existsSync(payload.path('bin/containerd'))).toBe(true)
    const refused = openPayloadInThread(
      join(directory, 'payload/current/bin/runc'),
      silentLogger,
      new AbortController().signal,
    )
    expect(await failureOf(refused)).toBeInstanceOf(Error)
  },
)
