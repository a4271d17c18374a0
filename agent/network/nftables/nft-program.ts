import { programPath, tryProgram } from '../../../mesh/program/program.ts'
import type { Payload } from '../../payload/payload.ts'

/** The payload's `nft`, and the directory of the libraries that it loads. */
export interface PackedNft {
  program: string
  libraries: string
}

export const packedNft = (payload: Pick<Payload, 'path'>): PackedNft => ({
  program: payload.path('bin/nft'),
  libraries: payload.path('lib'),
})

interface Candidate {
  program: string
  env?: Record<string, string>
}

/** A table of 10,000 services takes about a second. */
const timeoutMs = 120_000
/** The shell's and the dynamic loader's status for a program that cannot be started. */
const cannotStart = 127

/** nft ended without an answer: this says nothing about the commands that it was given. */
class NftCrash extends Error {}

/**
 * Runs `nft` as a child process. libnftables parses the sets of all tables, other programs' too, even to add one rule to
 * a table of ours, and it has crashed on sets that a newer version wrote (kubernetes#136786). It is therefore never
 * loaded into the agent. If the payload's nft crashes, the host's takes over, which can read what the host wrote.
 */
export class NftProgram {
  /** The one that worked last comes first. */
  #candidates: Candidate[]

  /** Throws if there is neither a packed nft nor one on the host. */
  constructor(packed: PackedNft | undefined, path = programPath()) {
    const ofHost = Bun.which('nft', { PATH: path })
    this.#candidates = [
      ...(packed ? [{ program: packed.program, env: { LD_LIBRARY_PATH: packed.libraries } }] : []),
      ...(ofHost ? [{ program: ofHost }] : []),
    ]
    if (this.#candidates.length === 0)
      throw new Error('the program nft was not found: install the package nftables, or unpack the payload')
  }

  /** Path of the program in use. */
  get program(): string {
    return this.#candidates[0]!.program
  }

  /** Runs commands as one transaction. Throws with nft's own words when they are refused. */
  async run(script: string): Promise<void> {
    await this.#ask(script, [])
  }

  /** The output of a `list` command as JSON, without the elements of named sets, of which a block list has many. */
  list(command: string): Promise<string> {
    return this.#ask(command, ['--json', '--terse'])
  }

  async #ask(script: string, flags: string[]): Promise<string> {
    const crashes: string[] = []
    for (const candidate of this.#candidates) {
      try {
        return await spawnNft(candidate, script, flags)
      } catch (error) {
        if (!(error instanceof NftCrash)) throw error
        crashes.push(error.message)
        this.#candidates = [...this.#candidates.filter((other) => other !== candidate), candidate]
      }
    }
    throw new Error(`nftables: ${crashes.join('; ')}`)
  }
}

async function spawnNft({ program, env }: Candidate, script: string, flags: string[]): Promise<string> {
  const options = { input: `${script}\n`, env: { ...env, LC_ALL: 'C' }, timeoutMs, isUrgent: true }
  const result = await tryProgram([program, ...flags, '--file', '-'], options).catch((error: Error) => {
    throw new NftCrash(`${program} cannot be started (${error.message})`)
  })
  const { exitCode: code, stdout: output, stderr: errors } = result
  if (code === null) throw new NftCrash(`${program} ${result.outcome}`)
  if (code === cannotStart) throw new NftCrash(`${program} cannot be started (${firstLines(errors)})`)
  if (code !== 0) throw new Error(`nftables: ${firstLines(errors)}`)
  return output
}

/** nft repeats its whole input in its complaints. */
const firstLines = (text: string): string => text.trim().slice(0, 400)
