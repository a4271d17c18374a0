import { join } from 'node:path'
import type { Server } from '../server.ts'

/** Serves a server's dashboard on this machine's loopback until it is disposed of, also after this process has ended. */
export async function forwardDashboard(server: Server, preferredPort = 0): Promise<{ link: string } & Disposable> {
  const program = [process.execPath, join(import.meta.dir, 'forward-program.ts'), server.host.name, `${preferredPort}`]
  const log = join(server.directory, 'forward.log')
  const child = Bun.spawn(['setsid', ...program], { stdin: 'ignore', stderr: Bun.file(log) })
  try {
    const port = Number(new TextDecoder().decode((await child.stdout.getReader().read()).value))
    if (!port) throw new Error(`cannot forward the dashboard's port: ${await Bun.file(log).text()}`)
    const { links } = JSON.parse(await server.ask('dashboard', '--listen', `127.0.0.1:${port}`, '-o', 'json'))
    return { link: links[0], [Symbol.dispose]: () => child.kill() }
  } catch (error) {
    child.kill()
    throw error
  }
}
