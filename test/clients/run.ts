import { cpSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { nativeNode } from '../../mesh/hypercore-store/test/native-peer/native-peer.ts'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'

/** Programs on the clients that people use, one for each language: `PROGRAM KUBECONFIG POD PORT BYTES`. */
export type Language = 'go' | 'java' | 'javascript' | 'python'

export const languages: readonly Language[] = ['go', 'java', 'javascript', 'python']

/** What a client's program says when all went well; `port` of the pod sends back what it gets. */
export function expectedLines(language: Language, bytes: number, log: string): string[] {
  const streams = [`exec ${bytes}`, `forward ${bytes}`]
  const ways = language === 'go' ? ['websocket', 'spdy'] : []
  const both = ways.flatMap((way) => streams.map((line) => line.replace(' ', ` ${way} `)))
  return ['watch ADDED', ...(ways.length > 0 ? both : streams), `logs ${log}`]
}

/** Gets what the program needs into a folder of its own, and gives the command. */
export async function prepareClient(language: Language): Promise<string[]> {
  const source = join(import.meta.dir, language)
  const folder = join(cacheDirectory('clients'), language)
  const run = async (command: string[], cwd = folder) => {
    const child = Bun.spawn(command, { cwd, stdin: 'ignore', stdout: 'pipe', stderr: 'pipe' })
    const [said, complained] = await Promise.all(
      [child.stdout, child.stderr].map((stream) => new Response(stream).text()),
    )
    if ((await child.exited) !== 0) throw new Error(`${command.join(' ')} failed:\n${said}${complained}`)
  }
  mkdirSync(folder, { recursive: true })
  if (language === 'javascript') return [await nativeNode(), join(source, 'client.mjs')]
  if (language === 'go') {
    const program = join(folder, 'client')
    await run(['env', 'CGO_ENABLED=0', 'go', 'build', unoptimised, '-o', program, '.'], source)
    return [program]
  }
  if (language === 'python') {
    const python = join(folder, 'bin/python')
    if (!existsSync(python)) await run(['python3.15', '-m', 'venv', folder])
    await run([python, '-m', 'pip', 'install', '--quiet', '--requirement', join(source, 'requirements.txt')])
    return [python, join(source, 'client.py')]
  }
  // Maven builds beside its sources.
  rmSync(join(folder, 'src'), { recursive: true, force: true })
  cpSync(source, folder, { recursive: true })
  await run(['mvn', '--quiet', '--batch-mode', 'package'])
  return ['java', '-cp', `${folder}/target/client.jar:${folder}/target/dependency/*`, 'Client']
}
