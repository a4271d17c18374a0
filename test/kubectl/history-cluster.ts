import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { runCommandLine } from '../../agent/cli/command-line.ts'
import { startControl } from '../../agent/control/control.ts'
import { addNodes, FakeWorkers, fakeNode } from '../../agent/control/test/fake-worker.ts'
import { historyAdmin, reversalAdmin } from '../../agent/feature/data/history/admin.ts'
import { serveHistory } from '../../agent/feature/data/history/api/group.ts'
import { RootHistory } from '../../agent/feature/data/history/api/root-history.ts'
import type { OwnNode } from '../../agent/feature/data/history/model/query-context.ts'
import { controllers as featureControllers } from '../../agent/feature/network/load-balancer/controller/load-balancers.ts'
import type { FindEvidence } from '../../agent/feature/operations/evidence/index.ts'
import { start as startConflicts } from '../../agent/feature/sites/autonomy/conflicts/start.ts'
import { AdminRegistry } from '../../agent/framework/admin-rpc.ts'
import { serveAdmin } from '../../agent/framework/admin-socket/server.ts'
import { withCommandAuthor } from '../../agent/framework/author/command-author.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { type Clock, systemClock } from '../../mesh/clock/clock.ts'
import { openLoneVoter, testVoter } from '../../mesh/log/test/lone-voter.ts'
import { silentLogger as logger } from '../../mesh/logger/logger.ts'
import { ReplicatedStore } from '../../mesh/store/replicated/replicated.ts'
import { startTestServer, type TestServer, type TestServerOptions } from './test-server.ts'

interface Options extends TestServerOptions {
  /** What operations are stamped by. */
  logClock?: Clock
  /** Without the leader's loops and workers: nothing happens by itself. */
  isStill?: boolean
  findEvidence?: FindEvidence
  ownNode?: OwnNode
  /** Before the store opens it. */
  prepareView?(file: string): void
}

/** An API server over a log and a view on the disk, with its history, the leader's loops and one pretended node. */
export async function startHistoryCluster({ logClock: clock = systemClock, isStill, ...options }: Options = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'skein-history-'))
  const log = await openLoneVoter({ directory: join(directory, 'log'), ...testVoter, clock, logger })
  const viewFile = join(directory, 'view')
  options.prepareView?.(viewFile)
  const store = await ReplicatedStore.open({ log, viewFile, clock, logger, attribute: withCommandAuthor })
  const t = await startTestServer({ serviceAccountAdmission: !isStill, ...options }, store)
  const sources = { store, registry: t.api.registry, findEvidence: options.findEvidence, node: options.ownNode }
  serveHistory(sources)
  const conflicts = await startConflicts({ localApi: t.api, log: logger })
  const { adminSocket } = dataDirectoryAt(directory)
  mkdirSync(dirname(adminSocket), { recursive: true })
  const adminCalls = new AdminRegistry([...historyAdmin(sources), ...reversalAdmin(sources), ...conflicts.admin!])
  const admin = serveAdmin(adminSocket, adminCalls)
  const loops = isStill ? [] : await startLoops(t)
  return {
    ...t,
    store,
    adminSocket,
    adminCalls,
    viewFile,
    conflicts,
    history: new RootHistory(sources),
    ...commandsOn(directory),
    /** kubectl as the admin; throws when it fails. */
    async must(...args: string[]): Promise<string> {
      const { code, stdout, stderr } = await t.kubectl(...args)
      if (code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${stderr}${stdout}`)
      return stdout
    },
    async stop() {
      await conflicts.stop?.()
      for (const part of [...loops, admin, t]) await part.stop()
      await log.close()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

async function startLoops({ api }: TestServer) {
  const client = api.client('system:node:node-0')
  const workers = new FakeWorkers({ client, clock: systemClock })
  await addNodes(client, [fakeNode('node-0')])
  const control = startControl({
    featureControllers,
    client,
    term: 1,
    clock: systemClock,
    log: logger,
    clusterCaPem: 'PEM',
  })
  await control.ready()
  return [control, workers]
}

function commandsOn(directory: string) {
  async function skein(...args: string[]): Promise<{ status: number; out: string; err: string }> {
    const [out, err]: [string[], string[]] = [[], []]
    const status = await runCommandLine([...args, '--data-dir', directory], {
      isOutTerminal: false,
      isErrTerminal: false,
      env: {},
      out: (text) => out.push(text),
      err: (text) => err.push(text),
    })
    return { status, out: out.join(''), err: err.join('') }
  }
  /** What a command prints; throws when it fails. */
  async function told(...args: string[]): Promise<string> {
    const { status, out, err } = await skein(...args)
    if (status !== 0 || err !== '') throw new Error(`skein ${args.join(' ')}: ${err}${out}`)
    return out
  }
  return {
    skein,
    told,
    linesOf: async (...args: string[]) =>
      (await told(...args, '--output', 'json'))
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line)),
    /** The one line by which a command fails; throws when it does anything else. */
    async refusal(...args: string[]): Promise<string> {
      const { status, out, err } = await skein(...args)
      if (status > 0 && out === '' && !err.trim().includes('\n')) return err
      throw new Error(`skein ${args.join(' ')} was not refused with one line: ${status} ${err}${out}`)
    },
  }
}
