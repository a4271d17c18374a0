import { sleep } from '../../../../../mesh/branch/test/sleep.ts'
import { type RecordChange, Records } from '../../../../../mesh/site-log/records.ts'
import type { SiteLog } from '../../../../../mesh/site-log/site-log.ts'
import { StoreError } from '../../../../framework/state/site-logs.ts'

export type Log = Pick<SiteLog, 'status' | 'records' | 'barrier' | 'commit'>

export interface SiteNode {
  name: string
  log?: Log
}

const noQuorum = new StoreError('NoQuorum', 'the site log has no quorum')

/** A much faster `ToySite`: one atomic log with the same quorums and outdated copies, but without Raft, messages or disks. */
export class ModelSite {
  readonly nodes: SiteNode[]
  reaches = (_from: string, _to: string) => true
  #records = new Records()
  #version = 0
  #voters: string[]
  #isLineUp = true

  constructor(size: number) {
    this.nodes = [...'abcd'.slice(0, size)].map((name) => ({ name }))
    this.#voters = [...'abc'.slice(0, size)]
  }

  setLine(isUp: boolean) {
    this.#isLineUp = isUp
  }

  async found() {
    for (const node of this.nodes) await this.start(node)
  }

  async start(node: SiteNode) {
    const request = async (changes?: readonly RecordChange[]) => {
      const quorum = node.log === log && this.#quorumOf(node)
      if (!quorum) return sleep(5000).then(() => Promise.reject(noQuorum))
      if (changes) this.#records = new Records(this.#records.list())
      const refusal = changes && this.#records.apply(changes, ++this.#version)
      for (const one of quorum) Object.assign(one.log!, { records: this.#records })
      if (refusal) throw refusal
      return this.#version
    }
    const status = { site: 'shop', generation: 1, fork: 0, hasLog: true, voters: this.#voters }
    const log: Log = { status, records: new Records(), barrier: async () => void (await request()), commit: request }
    node.log = log
  }

  powerOff(node: SiteNode) {
    node.log = undefined
  }

  async shutDown(node: SiteNode) {
    this.powerOff(node)
  }

  #quorumOf({ name: self }: SiteNode): SiteNode[] | undefined {
    const isLinked = ({ name, log }: SiteNode) =>
      log && (name === self || (this.reaches(self, name) && this.reaches(name, self)))
    const linked = this.nodes.filter(isLinked)
    if (this.nodes.length === 2) {
      if (linked.length === 2) this.#voters = this.#isLineUp ? ['a', 'b'] : ['a']
      else if (this.#isLineUp && this.#voters.includes(self)) this.#voters = [self]
      for (const { log } of linked) log!.status.voters = this.#voters
      // The messages that share the vote.
      linked.forEach(isLinked)
    }
    return 2 * linked.filter(({ name }) => this.#voters.includes(name)).length > this.#voters.length
      ? linked
      : undefined
  }
}
