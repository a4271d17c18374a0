import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { permanentFailure } from '../../agent/host/systemd/unit.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

const limitMs = 600_000

function copyState(from: string, to: string): void {
  for (const name of ['identity', 'operations', 'view']) {
    rmSync(join(to, name), { recursive: true, force: true })
    cpSync(join(from, name), join(to, name), { recursive: true })
  }
}

describe('a voter and a learner', () => {
  let lab: Lab
  let voter: Server
  let learner: Server
  const key = () => join(voter.directory, 'recovery-key')
  const image = (server: Server) => join(server.directory, 'image')
  const codes = async (server: Server) => (await server.status())?.warnings?.map(({ code }) => code) ?? []
  const warns = (server: Server, code: string) => until(code, async () => (await codes(server)).includes(code))
  const has = (server: Server, name: string) =>
    until(`${server.name} has ${name}`, () => server.kubectl(['get', 'configmap', name]).then(Boolean, () => false))

  /** Copies the disk, and lets the node run on. */
  async function takeImage(server: Server, write: string): Promise<void> {
    await server.end('SIGKILL')
    copyState(server.dataDirectory, image(server))
    await server.up()
    await server.kubectl(['create', 'configmap', write])
    for (const each of [voter, learner]) await has(each, write)
  }

  async function goBack(server: Server, witness: Server): Promise<void> {
    await server.end('SIGKILL')
    await until('the link is lost', async () => (await witness.ask('node', 'list')).includes('away'))
    // A boot takes this long. A machine that appears faster counts as a second one.
    await Bun.sleep(2000)
    copyState(image(server), server.dataDirectory)
    await server.start()
  }

  beforeAll(async () => {
    lab = await Lab.forTest('older-disk')
    voter = await lab.publicServer('s1', 1, { images: [] })
    learner = await lab.publicServer('s2', 2, { images: [] })
    await voter.up(['--recovery-key-file', key()])
    await learner.up(['--join', await voter.token()])
    const peers = join(learner.dataDirectory, 'identity/peers.json')
    await until('the learner has stored the voters', () => readFileSync(peers, 'utf8').includes('voters'))
  }, limitMs)

  afterAll(() => lab?.close(), limitMs)

  test(
    'a learner that goes back to an older disk fetches the state again',
    async () => {
      await takeImage(learner, 'first')
      await goBack(learner, voter)
      await until('it has set its state aside', () => existsSync(join(learner.dataDirectory, 'view/before')))
      await learner.ready()
      await has(learner, 'first')
      expect(await codes(voter)).not.toContain('node-rolled-back')
    },
    limitMs,
  )

  test(
    'a clone of the voter stops, and stays stopped',
    async () => {
      await takeImage(voter, 'second')
      const clone = await lab.publicServer('clone', 3, { images: [], flags: ['--name', 's1'] })
      copyState(image(voter), clone.dataDirectory)
      for (let start = 0; start < 2; start++) {
        await clone.start()
        expect(await clone.ended()).toBe(permanentFailure)
      }
      expect(await clone.logTail()).toContain('another machine runs with the same key')
      await warns(learner, 'node-cloned')
      await voter.kubectl(['create', 'configmap', 'third'])
      await has(learner, 'third')
    },
    limitMs,
  )

  test(
    'a restarted learner knows that the quorum is lost, and the voter stops on its older disk',
    async () => {
      await voter.end('SIGKILL')
      await learner.end('SIGKILL')
      await learner.up()
      await warns(learner, 'quorum-lost')
      expect((await learner.status())?.quorum?.voters).toEqual(['s1'])
      await goBack(voter, learner)
      expect(await voter.ended()).toBe(permanentFailure)
      expect(await voter.logTail()).toContain('run skein recover')
      await warns(learner, 'node-rolled-back')
    },
    limitMs,
  )

  test(
    'the advised recovery keeps every write, and the voter joins again',
    async () => {
      await learner.ask('recover', '--from-this-node', '--cluster-name', 'skein')
      await learner.end('SIGTERM')
      await learner.up()
      await warns(learner, 'node-awaited')
      await voter.uninstall('--state')
      await voter.up(['--join', await learner.token()])
      await untilEqual('the members', () => learner.nodeNames(), ['s1', 's2'])
      await has(voter, 'third')
    },
    limitMs,
  )
})
