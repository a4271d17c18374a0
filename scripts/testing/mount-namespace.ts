/**
 * A mount namespace for one job. Without it, a test that creates a namespace inherits the mounts of the labs beside it, and
 * keeps their loop devices busy. /run/netns stays shared, so that `ip netns` shows all hosts.
 */

import { root } from './parts.ts'

export interface MountNamespace extends AsyncDisposable {
  /** The command, to be run in the namespace. It keeps its process ID. */
  enter(command: string[]): string[]
}

// `ip netns add` turns /run/netns into a shared mount.
const holder = `ip netns add skein-mounts$$ && ip netns delete skein-mounts$$ &&
exec unshare --mount --propagation unchanged sh -ec '
  for path in / /run /var/tmp "\${TMPDIR:-/tmp}"; do mount --make-slave "$(stat --format=%m "$path")"; done
  echo ready; exec cat'`

export async function openMountNamespace(): Promise<MountNamespace> {
  // Detached, because the clean-up after Ctrl-C needs the namespace. It exits when its input closes.
  const child = Bun.spawn(['sh', '-c', holder], { cwd: root, stdin: 'pipe', stderr: 'pipe', detached: true })
  if ((await child.stdout.getReader().read()).done)
    throw new Error(`cannot create namespaces: ${(await child.stderr.text()).trim()}`)
  return {
    enter: (command) => ['nsenter', `--target=${child.pid}`, '--mount', '--root', '--wd', '--', ...command],
    async [Symbol.asyncDispose]() {
      await child.stdin.end()
      await child.exited
    },
  }
}
