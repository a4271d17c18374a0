import { expect, test } from 'bun:test'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pods } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { until } from '../../test/lab/until.ts'
import type { NodeWorker } from './node-worker.ts'
import { localPodStreams } from './stream/pod-streams.ts'
import { testOnNode } from './test/namespace.ts'
import { stateDirectoryOf } from './test/node.ts'
import { forever, inPhase, isReady, shell } from './test/pod.ts'

testOnNode(
  'streams to and from containers, and what they use',
  import.meta.path,
  { images: ['busybox', 'python'] },
  (node) => {
    const firstLine = async (stream: ReadableStream<Uint8Array>) => {
      const reader = stream.getReader()
      let text = ''
      while (!text.endsWith('\n')) text += Buffer.from((await reader.read()).value!).toString()
      return text
    }

    test("attach and port-forward, also to what listens on the pod's loopback only", async () => {
      const pod = await node.createPod('reach', {
        containers: [
          // The input can arrive before the output is attached, so the reply is repeated.
          shell('read line; while echo got $line; do sleep 1; done', { stdin: true }),
          shell('mkdir /www; echo loop > /www/index.html; httpd -p 7001 -h /www; httpd -f -p 127.0.0.1:7000 -h /www', {
            readinessProbe: { exec: { command: ['wget', '-qO-', 'http://127.0.0.1:7000/'] } },
            name: 'loop',
          }),
        ],
      })
      await node.podWhen('reach', isReady)
      const session = await node.worker.podStreams.attach(node.ref(pod), {
        container: 'main',
        stdin: true,
        stdout: true,
        stderr: false,
        tty: false,
      })
      const writer = session.stdin!.getWriter()
      await writer.write(Buffer.from('it\n'))
      expect(await firstLine(session.stdout!)).toStartWith('got it\n')
      session.close()
      const page = async (port: number, byAddress: boolean) => {
        const forwarded = await node.worker.podStreams.portForward(node.ref(pod), port, byAddress)
        const request = forwarded.writable.getWriter()
        await request.write(Buffer.from('GET / HTTP/1.0\r\n\r\n'))
        const text = await new Response(forwarded.readable).text()
        await request.close().catch(() => {})
        return text
      }
      expect(await page(7000, false)).toEndWith('\r\n\r\nloop\n')
      // What is proxied comes by the pod's address.
      expect(await page(7001, true)).toEndWith('\r\n\r\nloop\n')
      const refusal = await page(7000, true).catch((error: Error) => error.message)
      expect(refusal).toStartWith('no response at port 7000 of ')
    })

    test('attached with an input that ends first: what the container says after that still comes', async () => {
      const pod = await node.createPod('asked', {
        restartPolicy: 'Never',
        containers: [
          shell('cat; until [ -e /tmp/go ]; do sleep 0.1; done; echo end', { stdin: true, stdinOnce: true }),
        ],
      })
      await node.podWhen('asked', isReady)
      const session = await node.worker.podStreams.attach(node.ref(pod), {
        container: 'main',
        stdin: true,
        stdout: true,
        stderr: false,
        tty: false,
      })
      const input = session.stdin!.getWriter()
      await input.write(Buffer.from('hello\n'))
      await input.close()
      const [begun, whole] = session.stdout!.tee()
      expect(await firstLine(begun)).toBe('hello\n')
      await node.inside(pod, 'touch /tmp/go')
      expect(await new Response(whole).text()).toBe('hello\nend\n')
      expect(await session.exit).toEqual({ exitCode: 0 })
    })

    test('attached with an open input: the end of stderr does not cut off stdout', async () => {
      const script = 'read -r line; exec 2>&-; seq 300000'
      const pod = await node.createPod('exits', {
        restartPolicy: 'Never',
        containers: [shell(script, { stdin: true })],
      })
      await node.podWhen('exits', isReady)
      const streams = { stdin: true, stdout: true, stderr: true, tty: false }
      const session = await node.worker.podStreams.attach(node.ref(pod), { container: 'main', ...streams })
      await session.stdin!.getWriter().write(Buffer.from('go\n'))
      expect((await new Response(session.stdout).text()).slice(-8)).toBe('\n300000\n')
      expect(await session.exit).toEqual({ exitCode: 0 })
    })

    test('clients that detach at once leave no connection in containerd, and the pod can be deleted', async () => {
      const pod = await node.createPod('silent', { containers: [shell(forever)] })
      await node.podWhen('silent', isReady)
      const descriptors = () => readdirSync(`/proc/${node.worker.status().runtimePid}/fd`).length
      const before = descriptors()
      const streams = { stdin: false, stdout: true, stderr: true, tty: false }
      for (let count = 0; count < 20; count++)
        (await node.worker.podStreams.attach(node.ref(pod), { container: 'main', ...streams })).close()
      await until('the connections are closed', () => descriptors() < before + 10)
      await node.remove('silent')
    })

    test('a command that leaves a silent child behind succeeds, and the child keeps running', async () => {
      const pod = await node.createPod('parent', { containers: [shell(forever)] })
      await node.podWhen('parent', isReady)
      const command = ['sh', '-c', '(sleep 1; echo late; exec sleep 4322) & echo early']
      const streams = { stdin: false, stdout: true, stderr: false, tty: false }
      const session = await node.worker.podStreams.exec(node.ref(pod), { container: 'main', command, ...streams })
      expect(await new Response(session.stdout).text()).toBe('early\nlate\n')
      expect(await session.exit).toEqual({ exitCode: 0 })
      expect(await node.inside(pod, 'ps | grep -c "sleep [4]322"')).toBe('1')
    })

    test("all of an upload comes to a slow reader on the pod's loopback, with its end; what breaks off comes as a reset", async () => {
      // Each connection is read late, and answered when it has ended.
      const script = `
import socket, time
server = socket.socket()
server.bind(("127.0.0.1", 7002))
server.listen()
while True:
    connection = server.accept()[0]
    size = 0
    try:
        time.sleep(1)
        while received := connection.recv(1 << 20): size += len(received)
        connection.sendall(str(size).encode())
    except ConnectionResetError: print("reset", flush=True)
    connection.close()
`
      const pod = await node.createPod('upload', {
        containers: [{ name: 'main', image: 'skein.local/python:1', command: ['python3', '-c', script] }],
      })
      await node.podWhen('upload', isReady)
      await until('it listens', () =>
        node.worker.podStreams.portForward(node.ref(pod), 7002).then(
          async ({ readable, writable }) => {
            await writable.close()
            return (await new Response(readable).text()) === '0'
          },
          () => false,
        ),
      )
      const { readable, writable } = await node.worker.podStreams.portForward(node.ref(pod), 7002)
      const writer = writable.getWriter()
      for (let part = 0; part < 40; part++) await writer.write(new Uint8Array(1_000_000))
      await writer.close()
      expect(await new Response(readable).text()).toBe('40000000')
      const broken = await node.worker.podStreams.portForward(node.ref(pod), 7002)
      await broken.writable.abort()
      await until('the server is told', async () => (await node.logs(pod, 'main', {})) === 'reset\n')
    })

    test('a log is followed while it grows, to its end', async () => {
      const pod = await node.createPod('talker', {
        restartPolicy: 'Never',
        containers: [
          shell('echo line 1; until [ -e /tmp/go ]; do sleep 0.1; done; for i in 2 3 4 5; do echo line $i; done'),
        ],
      })
      await node.podWhen('talker', isReady)
      const stream = await node.worker.podStreams.logs(node.ref(pod), {
        container: 'main',
        follow: true,
        previous: false,
        timestamps: false,
      })
      const [begun, whole] = stream.tee()
      expect(await firstLine(begun)).toBe('line 1\n')
      await node.inside(pod, 'touch /tmp/go')
      expect(await new Response(whole).text()).toBe('line 1\nline 2\nline 3\nline 4\nline 5\n')
      await node.podWhen('talker', inPhase('Succeeded'))
      expect(await node.logs(pod, 'main', { tailLines: 2 })).toBe('line 4\nline 5\n')
      expect(await node.logs(pod, 'main', { tailLines: 1, timestamps: true })).toMatch(
        /^\d{4}-\d\d-\d\dT[\d:.]+Z line 5\n$/,
      )
    })

    test('a followed log does not end because the pod worker has not seen the start yet', async () => {
      const pod = await node.createPod('early', {
        restartPolicy: 'Never',
        containers: [shell('echo begin; until [ -e /tmp/go ]; do sleep 0.1; done; echo end')],
      })
      await node.podWhen('early', isReady)
      const lagging = { uid: pod.metadata!.uid, pod, runtime: { containers: [] } }
      const { connection } = (node.worker as NodeWorker).imageParts
      const streams = localPodStreams(connection, { get: () => lagging } as never, { clock: systemClock } as never)
      const options = { container: 'main', follow: true, previous: false, timestamps: false }
      const [begun, whole] = (await streams.logs(node.ref(pod), options)).tee()
      expect(await firstLine(begun)).toBe('begin\n')
      await node.inside(pod, 'touch /tmp/go')
      expect(await new Response(whole).text()).toBe('begin\nend\n')
    })

    test('statistics of node, pods and containers', async () => {
      await node.createPod('busy', {
        containers: [shell('x=$(head -c 20000000 /dev/zero | tr "\\\\0" x); while true; do :; done')],
      })
      await node.podWhen('busy', isReady)
      const cpuOf = async () => {
        const page = await node.worker.podStreams.nodePage('', 'metrics/resource')
        const metrics = await new Response(page).text()
        return Number(
          /container_cpu_usage_seconds_total\{container="main",namespace="default",pod="busy"\} (\S+)/.exec(
            metrics,
          )?.[1] ?? 0,
        )
      }
      const first = await cpuOf()
      await until('its processor time is counted', async () => (await cpuOf()) > first + 0.1)
      const summaryOf = async () => {
        const page = await node.worker.podStreams.nodePage('', 'stats/summary')
        const summary = (await new Response(page).json()) as {
          node: { memory: { workingSetBytes: number } }
          pods: { podRef: { name: string }; memory: { workingSetBytes: number }; network?: { name: string } }[]
        }
        return { node: summary.node, busy: summary.pods.find(({ podRef }) => podRef.name === 'busy')! }
      }
      // Its processor time grows while it still fills its memory.
      let summary = await summaryOf()
      await until('its memory is counted', async () => {
        summary = await summaryOf()
        return summary.busy.memory.workingSetBytes > 10e6
      })
      const { node: whole, busy } = summary
      expect(busy.network?.name).toBe('eth0')
      expect(whole.memory.workingSetBytes).toBeGreaterThan(busy.memory.workingSetBytes)
      await node.client.resource(pods, 'default').delete('busy', { gracePeriodSeconds: 0 })
    })

    test('a terminal has the size that it is given', async () => {
      const pod = await node.createPod('terminal', { containers: [shell('sleep 60')] })
      await node.podWhen('terminal', isReady)
      const session = await node.worker.podStreams.exec(node.ref(pod), {
        container: 'main',
        command: ['sh'],
        stdin: true,
        stdout: true,
        stderr: true,
        tty: true,
      })
      session.resize(100, 40)
      // The size is set beside the input, not in it: it may come a moment later.
      const script = "until stty size | grep -q '40 100'; do sleep 0.05; done; stty size; echo is $TERM; exit 5\n"
      await session.stdin!.getWriter().write(Buffer.from(script))
      expect(await new Response(session.stdout).text()).toContain('\r\n40 100\r\nis xterm\r\n')
      expect(await session.exit).toEqual({ exitCode: 5 })
    })

    test('a command goes on when containerd is killed, and nothing of it is lost', async () => {
      const pod = await node.createPod('goes-on', {
        volumes: [{ name: 'told', emptyDir: {} }],
        containers: [shell('sleep 3600', { volumeMounts: [{ name: 'told', mountPath: '/told' }] })],
      })
      await node.podWhen('goes-on', isReady)
      const tell = (word: string) =>
        writeFileSync(join(node.directory, 'worker/pods', pod.metadata!.uid!, 'volumes/told', word), '')
      const script =
        'for word in begin without with; do until [ -e /told/$word ]; do sleep 0.05; done; echo $word; done; exit 4'
      const killed = node.worker.status().runtimePid!
      const session = await node.worker.podStreams.exec(node.ref(pod), {
        container: 'main',
        command: ['sh', '-c', script],
        tty: false,
        stdin: false,
        stdout: true,
        stderr: false,
      })
      const reader = session.stdout!.getReader()
      const says = async (word: string) => {
        tell(word)
        expect(Buffer.from((await reader.read()).value!).toString()).toBe(`${word}\n`)
      }
      await says('begin')
      process.kill(killed, 'SIGKILL')
      await says('without')
      await until('containerd is back', () => ![undefined, killed].includes(node.worker.status().runtimePid))
      await says('with')
      expect((await reader.read()).done).toBe(true)
      expect(await session.exit).toEqual({ exitCode: 4 })
    })

    test('an attached client that does not read cannot keep its pod from ending', async () => {
      const pod = await node.createPod('unread', {
        restartPolicy: 'Never',
        containers: [shell('until [ -e /tmp/go ]; do sleep 0.1; done; yes "$(seq 999 | xargs)"')],
      })
      await node.podWhen('unread', isReady)
      const streams = { stdin: false, stdout: true, stderr: false, tty: false }
      const session = await node.worker.podStreams.attach(node.ref(pod), { container: 'main', ...streams })
      await node.inside(pod, 'touch /tmp/go')
      const written = 'grep wchar /proc/$(pidof yes)/io'
      await until('its output is blocked', async () => {
        const lines = (await node.inside(pod, `${written}; sleep 1; ${written}`).catch(String)).split('\n')
        return lines[0]!.startsWith('wchar') && lines[0] === lines[1]
      })
      await node.client.resource(pods, 'default').delete('unread', { gracePeriodSeconds: 1 })
      expect(await failureOf(session.exit)).toMatchObject({ message: expect.stringContaining('was closed') })
      const { uid } = pod.metadata!
      await until('it is gone', () => !existsSync(join(node.directory, 'worker/pods', uid!)))
    })

    test('when containerd is killed, an attached client gets an error, and a postStart hook is repeated', async () => {
      const hook = 'echo begun >> /tmp/hook; until [ -e /tmp/go ]; do sleep 0.1; done'
      const pod = await node.createPod('hooked', {
        restartPolicy: 'Never',
        containers: [
          shell('while echo tick; do sleep 0.2; done', {
            lifecycle: { postStart: { exec: { command: ['sh', '-c', hook] } } },
          }),
        ],
      })
      const hasBegun = (count: number) => async () =>
        (await node.inside(pod, 'grep -c begun /tmp/hook').catch(String)) === `${count}`
      await until('the hook runs', hasBegun(1))
      const streams = { stdin: false, stdout: true, stderr: false, tty: false }
      const session = await node.worker.podStreams.attach(node.ref(pod), { container: 'main', ...streams })
      await firstLine(session.stdout!)
      process.kill(node.worker.status().runtimePid!, 'SIGKILL')
      expect(await failureOf(session.exit)).toMatchObject({ message: expect.stringContaining('attach again') })
      await until('the hook runs again', hasBegun(2))
      await node.inside(pod, 'touch /tmp/go')
      await node.podWhen('hooked', isReady)
    })

    test('a command ends when its client leaves while containerd is down, and when the worker stops', async () => {
      const pod = await node.createPod('abandoned', { containers: [shell(forever)] })
      await node.podWhen('abandoned', isReady)
      const streams = { stdin: false, stdout: true, stderr: false, tty: false }
      const begin = () =>
        node.worker.podStreams.exec(node.ref(pod), { container: 'main', command: ['sleep', '4321'], ...streams })
      const isClean = async () =>
        readdirSync(join(stateDirectoryOf(node.directory), 'exec')).length === 0 &&
        (await node.inside(pod, 'ps | grep -c "sleep [4]321"').catch(String)) === '0'
      const left = await begin()
      process.kill(node.worker.status().runtimePid!, 'SIGKILL')
      left.close()
      await until('the command is removed', isClean)
      const open = await begin()
      await node.worker.stop()
      expect(await failureOf(open.exit)).toMatchObject({ message: expect.stringContaining('was interrupted') })
      await node.startWorker()
      await until('the command is removed', isClean)
    })
  },
)
