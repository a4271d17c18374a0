import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../../../../../test/kubectl/test-server.ts'
import { type ControllerOptions, ManifestController } from '../controller.ts'
import { manifestUser } from '../start.ts'

export const configMap = (name: string, data: Record<string, string>): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n${Object.entries(data)
    .map(([key, value]) => `  ${key}: ${value}\n`)
    .join('')}`

/** A node's controller with a directory of its own. */
export class TestNode {
  readonly path: string
  readonly logged: unknown[] = []
  controller!: ManifestController
  /** Runs before each request to the API server. */
  intercept: (request: Request) => unknown = () => {}

  constructor(
    private readonly server: TestServer,
    private readonly nodeName: string,
  ) {
    this.path = join(server.directory, nodeName, 'manifests')
  }

  /** Without `isWatching`, only `sync` runs a pass, so that a test decides the order of events. */
  start(options: Partial<ControllerOptions> & { isWatching?: boolean } = {}): this {
    const { path, nodeName, server } = this
    const send = async (request: Request) => {
      await this.intercept(request)
      return server.server.handle(request, manifestUser)
    }
    const cluster = { client: server.client, send, nodeName, stateFile: `${dirname(path)}.json`, clock: systemClock }
    const note = (...line: unknown[]) => void this.logged.push(line)
    this.controller = new ManifestController({
      path,
      cluster,
      settleMs: 0,
      log: { ...silentLogger, warn: note, info: note },
      ...options,
    })
    if (!options.isWatching) this.controller.reconciler.wakeAfter = () => {}
    return this
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.path, file)), { recursive: true, mode: 0o755 })
    writeFileSync(join(this.path, file), text, { mode: 0o600 })
  }

  /** Writes the files and runs a pass. Returns one line for each file. */
  async sync(files: Record<string, string> = {}): Promise<string> {
    for (const [file, text] of Object.entries(files)) this.write(file, text)
    await this.controller.reconciler.runNow()
    return this.controller.statuses
      .map(({ file, state, reason = '' }) => `${file} ${state} ${reason}`.trim())
      .join('\n')
  }
}

/** Two nodes on one API server. */
export async function startCluster(options?: Parameters<TestNode['start']>[0]) {
  const server = await startTestServer()
  const a = new TestNode(server, 'a').start(options)
  const b = new TestNode(server, 'b').start(options)
  const maps = server.client.resource(configmaps, 'default')
  return {
    server,
    a,
    b,
    maps,
    dataOf: async (name: string) => (await maps.list()).items.find(({ metadata }) => metadata!.name === name)?.data,
    revision: () => server.api.registry.refresh(),
    async [Symbol.asyncDispose]() {
      await Promise.all([a.controller.stop(), b.controller.stop()])
      await server.stop()
    },
  }
}
