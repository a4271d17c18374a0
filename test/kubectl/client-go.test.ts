import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { unoptimised } from '../fixtures/go-flags.ts'
import { startTestServer } from './test-server.ts'

// Kubernetes' own client, as operators have it: `Watch()` returns once the headers are there.

test('a program of client-go opens watches before there is an event, over HTTP/2 and HTTP/1.1', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-client-go-'))
  const t = await startTestServer()
  try {
    const program = join(directory, 'client-go')
    const built = Bun.spawnSync(['go', 'build', unoptimised, '-o', program, '.'], {
      cwd: join(import.meta.dir, 'client-go'),
      env: { ...process.env, GOGC: '400' },
      stderr: 'inherit',
    })
    expect(built.exitCode).toBe(0)
    const child = Bun.spawn([program, await t.kubeconfig('client-go', ['system:masters'])], { stdout: 'pipe' })
    const lines = ['h2', 'http/1.1'].flatMap((protocol) =>
      ['', 'application/json', 'application/vnd.kubernetes.protobuf'].flatMap((encoding) => {
        const type = protocol === 'h2' && encoding === '' ? 'ADDED' : 'MODIFIED'
        return [`${protocol} "${encoding}" open`, `${protocol} "${encoding}" ${type}`]
      }),
    )
    expect((await new Response(child.stdout).text()).trim().split('\n')).toEqual(lines)
  } finally {
    await t.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}, 1_200_000)
