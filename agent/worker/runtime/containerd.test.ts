import { afterAll, beforeAll, expect, test } from 'bun:test'
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { describeIf } from '../../../test/lab/conditional.ts'
import { hasRoot } from '../../../test/lab/root.ts'
import { embeddedPayload } from '../../payload/embedded.ts'
import { openPayload, type Payload } from '../../payload/payload.ts'
import { Containerd } from './containerd.ts'
import { readHostCapabilities } from './host-capabilities.ts'
import { shimsOf } from './orphaned-shims.ts'

/** Waits for its input to end, whatever else its command line says. */
const waits = ['-c', 'echo started; read line']

const canRun = hasRoot && embeddedPayload() !== undefined

describeIf(canRun, 'needs root and scripts/build')('containerd of the executable', () => {
  const scratch = mkdtempSync('/var/tmp/skein-containerd-')
  const dataDirectory = join(scratch, 'worker')
  const stateDirectory = join('/run', scratch.slice('/var/tmp/'.length))
  const pretenders: Bun.Subprocess<'pipe', 'pipe', 'inherit'>[] = []
  let payload: Payload
  let last: Containerd | undefined

  beforeAll(async () => {
    chmodSync(scratch, 0o755)
    payload = await openPayload({ directory: join(scratch, 'payload'), log: silentLogger })
  })

  afterAll(async () => {
    await last?.terminate()
    for (const child of pretenders) {
      child.stdin.end()
      await child.exited
    }
    for (const directory of [scratch, stateDirectory]) rmSync(directory, { recursive: true, force: true })
  })

  async function start(): Promise<Containerd> {
    last = await Containerd.start({
      payload,
      dataDirectory,
      stateDirectory,
      pauseImage: 'skein.local/pause',
      clock: systemClock,
      cniConfiguration: join(scratch, 'cni'),
      registries: {
        configuration: join(scratch, 'certs.d'),
        generated: join(scratch, 'registries'),
        imports: join(scratch, 'imports'),
      },
      facts: readHostCapabilities(scratch),
      log: silentLogger,
    })
    return last
  }

  /** A process whose program has the name of ours, and whose command line is that of ours. */
  async function pretend(command: string[], flags: string[]): Promise<Bun.Subprocess> {
    const child = Bun.spawn([...command, ...waits, ...flags], { stdin: 'pipe', stdout: 'pipe', stderr: 'inherit' })
    pretenders.push(child)
    const { value } = await child.stdout.getReader().read()
    expect(Buffer.from(value!).toString()).toBe('started\n')
    return child
  }

  test('is found again by the next agent, and no process that only looks like it', async () => {
    const first = await start()
    const { pid } = first
    await first.terminate()

    // Started before the real one, so they come first where processes are looked for by their number.
    const [program, shim] = [join(scratch, 'containerd'), join(scratch, 'containerd-shim-runc-v2')]
    for (const copy of [program, shim]) copyFileSync('/bin/sh', copy)
    for (const copy of [program, shim]) chmodSync(copy, 0o755)
    const config = readdirSync(dataDirectory).find((name) => name.endsWith('.toml'))!
    const flags = ['--config', join(dataDirectory, config)]
    const asUser = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups']
    const users = await pretend([...asUser, program], flags)
    await pretend([...asUser, shim], ['-namespace', 'k8s.io', '-address', first.socketPath, '-id', 'unknown'])
    expect(shimsOf(first.socketPath).size).toBe(0)
    const root = join(scratch, 'root')
    mkdirSync(root)
    const enter = `mount -t tmpfs tmpfs ${root}; cd ${root}; mkdir usr; mount --rbind /usr usr
      ln -s usr/lib usr/lib64 .; cp ${program} containerd; exec chroot . /containerd "$@"`
    const contained = await pretend(['unshare', '--mount', 'sh', '-c', enter, 'sh'], flags)

    const second = await start()
    expect([pid, users.pid, contained.pid]).not.toContain(second.pid)
    await second.stop()
    const third = await start()
    expect(third.pid).toBe(second.pid)
    await third.terminate()
    expect([users.exitCode, users.signalCode, contained.exitCode, contained.signalCode]).toEqual([
      null,
      null,
      null,
      null,
    ])
  })
})
