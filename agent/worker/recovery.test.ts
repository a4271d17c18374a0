import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { makeImages } from '../../test/fixtures/images/make.ts'
import { cgroupPath, podCgroups } from '../../test/lab/cgroups.ts'
import { until, untilEqual } from '../../test/lab/until.ts'
import { Random } from '../../test/random/random.ts'
import { connectRuntime, containerdHeaders, type RuntimeConnection, runtimeMessage } from './runtime/connection.ts'
import { ContainerState, PodSandboxState } from './runtime/generated/cri/api_pb.ts'
import { shimsOf } from './runtime/orphaned-shims.ts'
import { testInNamespace } from './test/namespace.ts'
import { prepareNamespace, removeFiles, removeNode, stateDirectoryOf } from './test/node.ts'
import type { Command } from './test/recovery-agent.ts'

/** An agent process that can be killed and started again. */
class KillableAgent {
  readonly #directory: string
  #child!: Bun.Subprocess<'pipe', 'pipe', 'inherit'>
  #lines!: AsyncIterator<string>
  containerd = 0

  constructor(directory: string) {
    this.#directory = directory
  }

  async start(): Promise<void> {
    this.#child = Bun.spawn([process.execPath, join(import.meta.dir, 'test/recovery-agent.ts'), this.#directory], {
      stdin: 'pipe',
      stdout: 'pipe',
      stderr: 'inherit',
    })
    this.#lines = linesOf(this.#child.stdout)
    const { containerd } = (await this.#answer()) as { containerd: number }
    this.containerd = containerd
  }

  async #answer(): Promise<unknown> {
    const { value, done } = await this.#lines.next()
    if (done) throw new Error('the agent has ended')
    return JSON.parse(value)
  }

  tell(command: Command): void {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`)
    this.#child.stdin.flush()
  }

  async ask<T>(command: Command): Promise<T> {
    this.tell(command)
    const { result, error } = (await this.#answer()) as { result: T; error?: string }
    if (error) throw new Error(error)
    return result
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#child.exited
  }
}

async function* linesOf(stream: ReadableStream<Uint8Array>): AsyncGenerator<string, void> {
  let rest = ''
  for await (const text of stream.pipeThrough(new TextDecoderStream() as never) as unknown as AsyncIterable<string>) {
    const lines = (rest + text).split('\n')
    rest = lines.pop()!
    yield* lines
  }
}

const busyboxPod = (name: string, command: string[]): Pod => ({
  metadata: { name },
  spec: {
    nodeName: 'worker-1',
    terminationGracePeriodSeconds: 1,
    volumes: [
      { name: 'scratch', emptyDir: {} },
      { name: 'memory', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
    ],
    containers: ['main', 'second'].map((container) => ({
      name: container,
      image: 'skein.local/busybox:1',
      imagePullPolicy: 'IfNotPresent',
      command,
      volumeMounts: [
        { name: 'scratch', mountPath: '/scratch', subPath: container },
        { name: 'memory', mountPath: '/memory' },
      ],
    })),
  },
})

testInNamespace(
  'pods live through the end of agent and runtime',
  import.meta.path,
  { fetch: () => makeImages(['busybox', 'nginx']) },
  () => {
    const directory = mkdtempSync('/tmp/skein-worker-recovery-')
    const agent = new KillableAgent(directory)
    let connection: RuntimeConnection
    const rounds = Number(process.env.SKEIN_TEST_ROUNDS ?? 8)

    /** Shims, and what they run. */
    const processesOf = (place: string) => {
      const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
      const read = (pid: string, file: string) => {
        try {
          return readFileSync(`/proc/${pid}/${file}`, 'utf8')
        } catch {
          return ''
        }
      }
      const name = basename(place)
      const isOurs = (pid: string) =>
        read(pid, 'cgroup').includes(`/${name}/`) ||
        (read(pid, 'cmdline').includes('shim') && read(pid, 'cmdline').includes(name))
      return pids.filter(isOurs).map(Number)
    }

    // Killing one ends others of its pod, hence no complaint about those.
    const endProcesses = () => {
      for (const pid of processesOf(directory)) Bun.spawnSync(['kill', '-9', String(pid)])
    }

    beforeAll(async () => {
      prepareNamespace()
      await agent.start()
      for (const file of makeImages(['busybox'])) await agent.ask({ do: 'import', file })
      connection = connectRuntime(join(stateDirectoryOf(directory), 'containerd.sock'))
    })

    afterAll(async () => {
      await agent.kill()
      connection.close()
      process.kill(agent.containerd, 'SIGKILL')
      endProcesses()
      await until('all processes have ended', async () => processesOf(directory).length === 0)
      removeNode(directory)
    })

    const running = async () => {
      const { containers } = await connection.runtime.listContainers({})
      return containers.filter(({ state }) => state === ContainerState.CONTAINER_RUNNING)
    }
    const readySandboxes = async () => {
      const { items } = await connection.runtime.listPodSandbox({})
      return items.filter(({ state }) => state === PodSandboxState.SANDBOX_READY)
    }
    const forever = ['sh', '-c', 'trap exit TERM; while true; do echo; sleep 0.1; done']

    test('containerd killed: containers run on, and new pods begin', async () => {
      await agent.ask({ do: 'create', pod: busyboxPod('stays', forever) })
      await until('first pod runs', async () => (await running()).length === 2)
      const before = (await running()).map(({ id }) => id).sort()
      process.kill(agent.containerd, 'SIGKILL')
      await agent.ask({ do: 'create', pod: busyboxPod('later', forever) })
      await until('second pod runs', async () => {
        try {
          return (await running()).length === 4
        } catch {
          return false
        }
      })
      expect((await running()).map(({ id }) => id)).toEqual(expect.arrayContaining(before))
      await agent.kill()
      await agent.start()
    })

    test('a container that exits while containerd is down keeps its exit code', async () => {
      const codes = { succeeds: 0, fails: 7 }
      for (const [name, code] of Object.entries(codes)) {
        const pod = busyboxPod(name, ['sh', '-c', `trap 'exit ${code}' USR1; while true; do sleep 0.1; done`])
        await agent.ask({ do: 'create', pod: { ...pod, spec: { ...pod.spec!, restartPolicy: 'Never' } } })
      }
      const added = async () => (await running()).filter(({ labels }) => labels['io.kubernetes.pod.name']! in codes)
      await until('both pods run', async () => (await added()).length === 4)
      const pids: number[] = []
      for (const { id } of await added())
        pids.push((await connection.tasks.get({ containerId: id }, { headers: containerdHeaders })).process!.pid)
      await agent.kill()
      process.kill(agent.containerd, 'SIGKILL')
      await until('the containers have exited', () => {
        const left = pids.filter((pid) => existsSync(`/proc/${pid}`))
        Bun.spawnSync(['kill', '-USR1', ...left.map(String)])
        return left.length === 0
      })
      await agent.start()
      await untilEqual('the exit codes', async () => {
        const all = await agent.ask<Pod[]>({ do: 'list' })
        return Object.keys(codes).map((name) => {
          const { phase, containerStatuses } = all.find(({ metadata }) => metadata!.name === name)!.status!
          return `${phase} ${containerStatuses?.[0]?.state?.terminated?.exitCode}`
        })
      }, ['Succeeded 0', 'Failed 7'])
      for (const name of Object.keys(codes)) await agent.ask({ do: 'delete', name, graceSeconds: 1 })
      await until('both are gone', async () => (await agent.ask<Pod[]>({ do: 'list' })).length === 2)
    })

    test('a reboot: pods start again in new sandboxes, and no address stays taken', async () => {
      await until('two pods run', async () => (await running()).length === 4)
      await agent.kill()
      process.kill(agent.containerd, 'SIGKILL')
      endProcesses()
      await until('its processes have ended', () => processesOf(directory).length === 0)
      removeFiles(stateDirectoryOf(directory))
      // As a power cut brings back what was removed just before.
      writeFileSync(join(directory, 'cni-state/skein/10.142.7.200'), 'gone\r\neth0')
      await agent.start()
      connection.close()
      connection = connectRuntime(join(stateDirectoryOf(directory), 'containerd.sock'))
      await until('both run again', async () => (await running()).length === 4)
      const restarted = (await running()).map(({ metadata }) => metadata!.attempt)
      expect(restarted).toEqual([1, 1, 1, 1])
      const addresses = readdirSync(join(directory, 'cni-state/skein')).filter(
        (name) => /^\d/.test(name) && !name.startsWith('last'),
      )
      expect(addresses.length).toBe(2)
    })

    test('a container of which the runtime kept only the task does not keep its pod', async () => {
      await agent.kill()
      const containerId = await leaveTask()
      const removal = connection.runtime.removeContainer({ containerId })
      expect(await removal.catch(runtimeMessage)).toContain('cannot delete running task')
      await agent.start()
      await agent.ask({ do: 'delete', name: 'later', graceSeconds: 0 })
      const sandboxes = async () => (await connection.runtime.listPodSandbox({})).items
      await until(
        'its pod is gone',
        async () => !(await sandboxes()).some(({ metadata }) => metadata!.name === 'later'),
      )
    })

    /** What containerd leaves of a start that is broken off before it knew the task's pid; returns the container's id. */
    const leaveTask = async (): Promise<string> => {
      const sandbox = (await readySandboxes()).find(({ metadata }) => metadata!.name === 'later')!
      const { id: podSandboxId, metadata, labels } = sandbox
      const image = { image: 'skein.local/busybox:1' }
      const config = { metadata: { name: 'left', attempt: 0 }, image, labels, command: ['sleep', '60'], linux: {} }
      const { containerId } = await connection.runtime.createContainer({
        podSandboxId,
        config,
        sandboxConfig: { metadata, linux: { cgroupParent: cgroupPath(`/${basename(directory)}`) } },
      })
      // A task wants a root file system; that of a container of the same image serves.
      const other = (await running())[0]!
      const source = join(
        stateDirectoryOf(directory),
        'containerd/io.containerd.runtime.v2.task/k8s.io',
        other.id,
        'rootfs',
      )
      const rootfs = [{ type: 'bind', source, options: ['rbind', 'rw'] }]
      await connection.tasks.create({ containerId, rootfs }, { headers: containerdHeaders })
      return containerId
    }

    test('agent killed many times while pods come and go: none lost, none doubled, none left over', async () => {
      const seeded = new Random(12345)
      const random = (limit: number) => seeded.below(limit)
      for (let round = 0; round < rounds; round++) {
        agent.tell({ do: 'create', pod: busyboxPod(`p${round}`, round % 4 === 3 ? ['false'] : forever) })
        if (round >= 3) agent.tell({ do: 'delete', name: `p${round - 3}`, graceSeconds: random(2) })
        if (round % 3 === 0) agent.tell({ do: 'exec', name: 'stays' })
        if (round % 3 === 1) agent.tell({ do: 'follow', name: 'stays' })
        await Bun.sleep(random(700))
        await agent.kill()
        await agent.start()
      }
      const pods = await agent.ask<Pod[]>({ do: 'list' })
      const wanted = pods.filter(({ metadata }) => !metadata?.deletionTimestamp).map(({ metadata }) => metadata!.uid!)
      await until('all wanted pods have one sandbox, and no other has', async () => {
        const uids = (await readySandboxes()).map(({ metadata }) => metadata!.uid)
        return uids.sort().join() === wanted.sort().join()
      })
      await until('every container that should run does, once', async () => {
        const names = (await running()).map(
          ({ labels, metadata }) => `${labels['io.kubernetes.pod.name']}/${metadata!.name}`,
        )
        if (new Set(names).size !== names.length) throw new Error(`doubled: ${names.join(' ')}`)
        const steady = pods.filter(
          ({ metadata, spec }) => wanted.includes(metadata!.uid!) && spec!.containers[0]!.command![0] === 'sh',
        )
        return names.length === steady.length * 2
      })
      const restarted = (await running()).filter(
        ({ labels, metadata }) => /^p\d+$/.test(labels['io.kubernetes.pod.name']!) && metadata!.attempt > 0,
      )
      const isSteady = (name: string) => Number(name.slice(1)) % 4 !== 3
      expect(restarted.map(({ labels }) => labels['io.kubernetes.pod.name']!).filter(isSteady)).toEqual([])
      for (const { metadata } of pods) agent.tell({ do: 'delete', name: metadata!.name!, graceSeconds: 0 })
      await until('everything is gone', async () => (await connection.runtime.listPodSandbox({})).items.length === 0)
      // After an interrupted container start, a shim outlives its sandbox. The agent looks for such shims, and for what they
      // kept busy, only every few minutes and when it starts.
      const untilCleaned = (what: string, holds: () => boolean) =>
        until(what, holds, 5000).catch(async () => {
          await agent.kill()
          await agent.start()
          await until(what, holds)
        })
      await untilCleaned('no shim is left', () => shimsOf(connection.socketPath).size === 0)
      await untilCleaned('volumes and cgroups are gone', () => traces().length === 0).catch(() => {
        expect(traces()).toEqual([])
      })
    }, 300_000)

    const traces = () => {
      const cgroups = podCgroups(`/${basename(directory)}`)
      const mounts = readFileSync('/proc/self/mounts', 'utf8')
        .split('\n')
        .filter((line) => line.includes(`${directory}/worker/pods`))
      return [
        ...cgroups,
        ...mounts,
        ...readdirSync(join(directory, 'worker/pods')),
        ...readdirSync(join(directory, 'worker/logs')),
      ]
    }
  },
)
