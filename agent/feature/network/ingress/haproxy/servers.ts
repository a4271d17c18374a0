import { connect } from 'node:net'
import { endpointsOf } from './backends.ts'
import type { Configuration } from './configuration.ts'

/** This many commands fit into one HAProxy buffer. */
const commandsAtOnce = 40

/** Sends commands to a running HAProxy and returns its response. */
export function command(socketPath: string, commands: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    let answer = ''
    const socket = connect(socketPath, () => socket.write(`${commands.join(';')}\n`))
    socket.setTimeout(10_000, () => socket.destroy(new Error('HAProxy is not responding')))
    socket.on('data', (bytes) => {
      answer += bytes
    })
    socket.on('error', reject).on('close', () => resolve(answer))
  })
}

/** Adds and removes the servers of a running HAProxy, so that pod changes need no reload. */
export class Servers {
  readonly #socket: string
  #active: Map<string, string>
  /** Draining servers. They get no new requests, and are removed after their last one. */
  readonly #resting = new Set<string>()
  #changing = Promise.resolve()

  constructor(socket: string, loaded: Configuration) {
    this.#socket = socket
    this.#active = serversOf(loaded)
  }

  /**
   * The configuration must have the same backends. Calls are serialized. After one refused command, all calls reject.
   */
  change(configuration: Configuration): Promise<void> {
    this.#changing = this.#changing.then(() => this.#change(configuration))
    return this.#changing
  }

  async #change(configuration: Configuration): Promise<void> {
    const wanted = serversOf(configuration)
    const commands: string[] = []
    for (const [name, rest] of wanted) {
      if (this.#active.has(name)) continue
      if (!this.#resting.delete(name)) commands.push(`add server ${name} ${rest}`)
      commands.push(`set server ${name} state ready`)
    }
    const gone = [...this.#active.keys()].filter((name) => !wanted.has(name))
    commands.push(...gone.map((name) => `set server ${name} state maint`))
    if (commands.length === 0) return
    for (let at = 0; at < commands.length; at += commandsAtOnce) {
      const answer = await command(this.#socket, commands.slice(at, at + commandsAtOnce))
      const complaint = answer.replaceAll('New server registered.', '').trim()
      if (complaint) throw new Error(complaint)
    }
    this.#active = wanted
    for (const name of this.#resting) {
      if ((await command(this.#socket, [`del server ${name}`])).includes('Server deleted')) this.#resting.delete(name)
    }
    for (const name of gone) this.#resting.add(name)
  }
}

function serversOf({ backends }: Configuration): Map<string, string> {
  const all = new Map<string, string>()
  for (const [name, backend] of backends) {
    for (const endpoint of endpointsOf(backend)) all.set(`${name}/${endpoint}`, endpoint + backend.options(endpoint))
  }
  return all
}
