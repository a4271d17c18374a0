import { join } from 'node:path'
import { runCommandLine } from '../../agent/cli/command-line.ts'
import { adminRoute } from '../../agent/framework/admin-api/api-route.ts'
import { requestAnnotation } from '../../agent/framework/admin-api/wire.ts'
import { type AdminHandler, handle } from '../../agent/framework/admin-rpc.ts'
import { nodeNameCall } from '../../agent/framework/command/rpc.ts'
import { type DataDirectory, dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { UploadReceiver, uploadsIn } from '../../agent/framework/upload/receive.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { startTestServer } from './test-server.ts'

/** Runs commands with an administrator's kubeconfig, against a real API server of the node `one`. */
export interface Laptop extends AsyncDisposable {
  home: string
  node: DataDirectory
  uploads: UploadReceiver
  /** The calls in the audit log, with their arguments. */
  audited: string[]
  /** Adds or replaces handlers of the node. */
  serve(...handlers: AdminHandler[]): void
  /** Resolves to the exit status, followed by all output. */
  skein(...argv: string[]): Promise<string>
}

export async function startLaptop(): Promise<Laptop> {
  const registry = new Map<string, AdminHandler>()
  const audited: string[] = []
  const write = async (line: string): Promise<boolean> => {
    const { stage, annotations } = JSON.parse(line)
    if (stage === 'ResponseStarted') audited.push(annotations[requestAnnotation])
    return true
  }
  const api = await startTestServer({ delegate: adminRoute({ registry, name: 'one' }), audit: { write } })
  const kubeconfig = await api.kubeconfig('ann', ['system:masters'])
  const node = dataDirectoryAt(join(api.directory, 'node'))
  const uploads = new UploadReceiver(uploadsIn(node.run), silentLogger)
  const serve = (...handlers: AdminHandler[]): void => {
    for (const handler of handlers) registry.set(handler.name, handler)
  }
  serve(
    ...uploads.handlers,
    handle(nodeNameCall, () => 'one'),
  )
  return {
    home: api.directory,
    node,
    uploads,
    audited,
    serve,
    async skein(...argv) {
      const lines: string[] = []
      const out = (text: string) => void lines.push(text)
      const terminal = { out, err: out, isOutTerminal: false, isErrTerminal: false, env: {} }
      return `${await runCommandLine([...argv, '--kubeconfig', kubeconfig], terminal)} ${lines.join('')}`
    },
    async [Symbol.asyncDispose]() {
      uploads.stop()
      await api.stop()
    },
  }
}
