import { afterAll, beforeAll, expect, test } from 'bun:test'
import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { cgroupDirectory } from '../../test/lab/cgroups.ts'
import { until } from '../../test/lab/until.ts'
import { removeWorker } from './remove.ts'
import { testOnNode } from './test/namespace.ts'
import { testWorkerOptions } from './test/node.ts'

testOnNode('the pods of another Kubernetes on the machine are left alone', import.meta.path, { images: [] }, (node) => {
  let shim: Bun.Subprocess<'pipe', 'pipe', 'inherit'>
  const uidOf = (digit: string) => `${digit.repeat(8)}-0000-4000-8000-000000000000`

  /** Directories of a pod's cgroup: one a controller with version 1. */
  const cgroupsOf = (uid: string): string[] => {
    const path = join(basename(node.directory), 'kubepods/besteffort', `pod${uid}`)
    return [...new Set(['memory', 'pids'].map((controller) => cgroupDirectory(controller, path)))]
  }

  beforeAll(async () => {
    const program = join(node.directory, 'containerd-shim-runc-v2')
    copyFileSync('/bin/sh', program)
    // Its container runs as long as its input is open.
    const script = 'sh -c "echo \\$\\$; exec cat" <&3 & wait'
    shim = Bun.spawn(['sh', '-c', 'exec 3<&0; exec "$@"', 'sh', program, '-c', script, '-address', '/run/other.sock'], {
      stdin: 'pipe',
      stdout: 'pipe',
      stderr: 'inherit',
    })
    const { value } = await shim.stdout.getReader().read()
    for (const directory of cgroupsOf(uidOf('a'))) {
      mkdirSync(join(directory, 'next'), { recursive: true })
      writeFileSync(join(directory, 'cgroup.procs'), Buffer.from(value!).toString().trim())
    }
    for (const directory of cgroupsOf(uidOf('b'))) mkdirSync(directory, { recursive: true })
  })

  afterAll(async () => {
    shim.stdin.end()
    await shim.exited
  })

  const expectUntouched = () => {
    expect(shim.exitCode).toBe(null)
    for (const directory of cgroupsOf(uidOf('a'))) expect(readdirSync(directory)).toContain('next')
  }

  test('when the node starts, which removes what pods of its own have left', async () => {
    await node.worker.stop()
    await node.startWorker()
    await until('the cgroup that nobody uses is gone', () => cgroupsOf(uidOf('b')).every((path) => !existsSync(path)))
    await until('the node has looked at all', () => node.worker.status().pods === 0)
    expectUntouched()
  })

  test('when the node is removed', async () => {
    await node.worker.stop()
    await removeWorker(testWorkerOptions(node.directory, node.payload, node.log))
    expectUntouched()
    await node.startWorker()
  })
})
