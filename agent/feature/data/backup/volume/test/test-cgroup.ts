import '../../../../../../test/lab/needs-root.ts'
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { thawAll } from '../../../../../worker/pod-freeze.ts'

/** The hierarchies of this machine that can freeze, of both cgroup versions if it has both. */
export const hierarchies = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified', '/sys/fs/cgroup/freezer'].filter((path) =>
  existsSync(join(path, 'cgroup.procs')),
)

/** A process in a cgroup of its own, like a pod. */
export function testCgroup(command: string[], hierarchy = hierarchies[0]!): { freezer: string } & AsyncDisposable {
  const folder = join(hierarchy, `skein-test-${crypto.randomUUID()}`)
  const freezer = join(folder, hierarchy.endsWith('freezer') ? 'freezer.state' : 'cgroup.freeze')
  mkdirSync(folder)
  const child = Bun.spawn(command)
  writeFileSync(join(folder, 'cgroup.procs'), String(child.pid))
  return {
    freezer,
    async [Symbol.asyncDispose]() {
      thawAll([freezer])
      child.kill('SIGKILL')
      await child.exited
      rmdirSync(folder)
    },
  }
}
