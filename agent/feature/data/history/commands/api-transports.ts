import { startProgram } from '../../../../../mesh/program/program.ts'
import { linesOf } from '../../../../framework/admin-socket/client.ts'
import type { ClusterConnection } from '../../../../framework/command/cluster-connection.ts'
import { refusalOf } from '../../../../framework/command/remote-call.ts'
import { CommandError } from '../../../../framework/command.ts'
import { isObstacleWarning } from '../api/obstacle-warning.ts'

export interface ApiTransport {
  /** The lines of the response to a GET, or to a POST of the body. */
  request(path: string, body?: string): AsyncIterable<string>
  /** The namespace of the current context. */
  namespace(): Promise<string | undefined>
}

export function connectionTransport(connection: ClusterConnection, warn: (text: string) => void): ApiTransport {
  return {
    namespace: async () => connection.namespace,
    async *request(path, body) {
      const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body }
      const response = await connection.fetch(path, body === undefined ? {} : init)
      if (!response.ok) throw await refusalOf(response, connection)
      // Each is `299 - "TEXT"`, and a quote within the text is escaped.
      for (const escaped of response.headers.get('warning')?.slice(7, -1).split('", 299 - "') ?? []) {
        const text = escaped.replace(/\\(.)/g, '$1')
        if (!isObstacleWarning(text)) warn(text)
      }
      yield* linesOf(response.body!)
    },
  }
}

/** For `kubectl skein`, which takes kubectl's own flags. */
export function kubectlTransport(flags: readonly string[], warn: (text: string) => void): ApiTransport {
  async function* run(words: string[], input?: string): AsyncGenerator<string> {
    const kubectl = Bun.which('kubectl')
    if (kubectl === null)
      throw new CommandError('kubectl is not on the PATH: this plugin needs it to reach the cluster')
    const stdin = input === undefined ? 'ignore' : new Blob([input])
    await using child = startProgram([kubectl, ...flags, ...words], { stdin, env: process.env, stderr: 'pipe' })
    const said = child.stderr.text()
    yield* linesOf(child.stdout)
    const lines = (await said).split('\n').filter(Boolean)
    if ((await child.exited) !== 0) throw new CommandError(failureOf(lines))
    // Obstacles are printed from the response's status, so their warnings are skipped.
    for (const line of lines) if (!isObstacleWarning(line)) warn(line.replace(/^Warning: /, ''))
  }
  const viewNamespace = ['config', 'view', '--minify', '--output=jsonpath={.contexts[0].context.namespace}']
  return {
    namespace: async () => (await Array.fromAsync(run(viewNamespace)))[0],
    request: (path, body) =>
      run(body === undefined ? ['get', '--raw', path] : ['create', '--raw', path, '--filename=-'], body),
  }
}

function failureOf(lines: string[]): string {
  const text = lines.join(' ').replace(/Error from server( \(\w+\))?: |^error: /, '')
  const isUnserved = text.includes('could not find the requested resource')
  return isUnserved ? 'this server has no history API: it is not Skein' : text || 'kubectl was terminated'
}
