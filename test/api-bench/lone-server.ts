import { join } from 'node:path'
import type { ServedBench } from './bench-pod.ts'

/** The API over an empty store in memory, as a process of its own: a test can end though its server does not answer. */
export async function startLoneServer(): Promise<ServedBench & { pid: number; stop(): Promise<void> }> {
  const script = join(import.meta.dir, 'bench-server.ts')
  const server = Bun.spawn([process.execPath, script], {
    stdin: 'ignore',
    stdout: 'pipe',
    stderr: 'inherit',
  })
  const stop = async () => {
    server.kill('SIGTERM')
    const timer = setTimeout(() => server.kill('SIGKILL'), 10_000)
    await server.exited
    clearTimeout(timer)
  }
  for await (const line of server.stdout)
    return { ...(JSON.parse(Buffer.from(line).toString()) as ServedBench), pid: server.pid, stop }
  throw new Error('the server ended before it was ready')
}
