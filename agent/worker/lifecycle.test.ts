import { expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { configmaps, pods, secrets, services } from '../../api/schema/generated/resources.ts'
import type { Container, Pod } from '../../api/schema/generated/types/core-v1.ts'
import { usageEndpoint } from '../../api/server/pod/pod-streams.ts'
import { cgroupDirectory, isCgroupV2, memoryLimitFile } from '../../test/lab/cgroups.ts'
import { testIf } from '../../test/lab/conditional.ts'
import { until } from '../../test/lab/until.ts'
import { testOnNode } from './test/namespace.ts'
import { forever, inPhase, isReady, shell, statusOf } from './test/pod.ts'

testOnNode('what pods can ask for, seen from inside their containers', import.meta.path, {}, (node) => {
  /** Runs a pod to its end and returns what it printed. */
  const printed = async (
    name: string,
    script: string,
    spec: Partial<Pod['spec']> = {},
    rest: Partial<Container> = {},
  ) => {
    await node.createPod(name, { restartPolicy: 'Never', ...spec, containers: [shell(script, rest)] })
    const pod = await node.podWhen(name, ({ status: s }) => s?.phase === 'Succeeded' || s?.phase === 'Failed')
    return (await node.logs(pod, 'main')).trim()
  }

  test('who a container runs as, what it may, and what it sees', async () => {
    const script =
      'id -u; id -g; id -G; touch /x 2>&1; grep -E "CapEff|NoNewPrivs|Seccomp:" /proc/self/status; cat /proc/sys/net/ipv4/ip_unprivileged_port_start'
    const output = await printed(
      'secure',
      script,
      {
        securityContext: {
          runAsUser: 1000,
          runAsGroup: 2000,
          fsGroup: 3000,
          supplementalGroups: [4000],
          seccompProfile: { type: 'RuntimeDefault' },
          sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: '80' }],
        },
      },
      {
        securityContext: {
          readOnlyRootFilesystem: true,
          allowPrivilegeEscalation: false,
          capabilities: { drop: ['ALL'] },
        },
      },
    )
    expect(output.split('\n')).toEqual([
      '1000',
      '2000',
      '2000 3000 4000',
      'touch: /x: Read-only file system',
      'CapEff:\t0000000000000000',
      'NoNewPrivs:\t1',
      'Seccomp:\t2',
      '80',
    ])
  })

  test("limits are the kernel's, and a container over its memory is killed", async () => {
    const resources = { requests: { cpu: '250m' }, limits: { cpu: '500m', memory: '32Mi' } }
    const pod = await node.createPod('limited', { containers: [shell(forever, { resources })] })
    const running = await node.podWhen('limited', isReady)
    const [weightFile, quotaFile] = isCgroupV2 ? ['cpu.weight', 'cpu.max'] : ['cpu.shares', 'cpu.cfs_quota_us']
    const inside = async (controller: string, file: string) =>
      (await node.exec(pod, 'main', ['cat', join(cgroupDirectory(controller), file)])).output.trim()
    expect(await inside('memory', memoryLimitFile)).toBe(`${32 << 20}`)
    // runc converts 256 shares to a weight of 35 since its version 1.3.2, and Kubernetes converts them to 10.
    expect(await inside('cpu', weightFile)).toBe(isCgroupV2 ? '35' : '256')
    expect(await inside('cpu', quotaFile)).toBe(isCgroupV2 ? '50000 100000' : '50000')
    const above = (controller: string, path: string, file: string) =>
      readFileSync(
        join(cgroupDirectory(controller, `/${basename(node.directory)}/kubepods/${path}`), file),
        'utf8',
      ).trim()
    expect(above('memory', `burstable/pod${running.metadata!.uid}`, memoryLimitFile)).toBe(`${32 << 20}`)
    await until(
      'a class counts by what its pods ask for',
      () => above('cpu', 'burstable', weightFile) === (isCgroupV2 ? '10' : '256'),
    )
    expect(above('cpu', 'besteffort', weightFile)).toBe(isCgroupV2 ? '1' : '2')
    await node.createPod('greedy', {
      restartPolicy: 'Never',
      containers: [shell('x=$(head -c 200000000 /dev/zero | tr "\\\\0" x); echo "$x" | wc -c', { resources })],
    })
    const killed = await node.podWhen('greedy', inPhase('Failed'))
    expect(statusOf(killed)!.state!.terminated).toMatchObject({ reason: 'OOMKilled', exitCode: 137 })
  })

  testIf(!isCgroupV2, 'with cgroup v2, the whole container is killed')(
    'an OOM kill of a child process is reported',
    async () => {
      const script = `dd if=/dev/zero of=/dev/null bs=200M; ${forever}`
      await node.createPod('parent', { containers: [shell(script, { resources: { limits: { memory: '32Mi' } } })] })
      const told = node.told('parent', 'OOMKilling')
      // A request takes a sample at most every 10 s, and otherwise the next one is a minute away.
      const sampling = setInterval(() => node.worker.podStreams.nodePage('', usageEndpoint), 1000)
      expect(await told.finally(() => clearInterval(sampling))).toContain('container main')
    },
  )

  test('every kind of volume from the API, with its modes, and an update that comes all at once', async () => {
    const data = { user: Buffer.from('eve').toString('base64') }
    await node.client.resource(secrets, 'default').create({ metadata: { name: 'login' }, data })
    await node.client.resource(configmaps, 'default').create({ metadata: { name: 'live' }, data: { a: '1', b: '1' } })
    const pod = await node.createPod(
      'volumes',
      {
        volumes: [
          { name: 'secret', secret: { secretName: 'login', defaultMode: 0o400 } },
          { name: 'missing', configMap: { name: 'nowhere', optional: true } },
          {
            name: 'live',
            configMap: {
              name: 'live',
              items: [
                { key: 'a', path: 'deep/a' },
                { key: 'b', path: 'b' },
              ],
            },
          },
          { name: 'memory', emptyDir: { medium: 'Memory', sizeLimit: '4Mi' } },
          { name: 'host', hostPath: { path: node.directory, type: 'Directory' } },
          {
            name: 'all',
            projected: {
              sources: [
                { secret: { name: 'login' } },
                { downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] } },
              ],
            },
          },
        ],
        containers: [
          shell(forever, {
            volumeMounts: ['secret', 'live', 'memory', 'all', 'missing']
              .map((name) => ({ name, mountPath: `/${name}` }))
              .concat([
                { name: 'host', mountPath: '/host', readOnly: true } as never,
                { name: 'live', mountPath: '/one', subPath: 'b' } as never,
              ]),
          }),
        ],
      },
      { labels: { app: 'x' } },
    )
    await node.podWhen('volumes', isReady)
    const script =
      'cat /secret/user; stat -Lc %a /secret/user; cat /live/deep/a /live/b /one; ls /missing | wc -l; df -m /memory | tail -1 | tr -s " " | cut -d" " -f2; cat /all/user /all/labels; touch /host/x 2>&1; touch /secret/x 2>&1'
    const first = await node.exec(pod, 'main', ['sh', '-c', script])
    expect(first.output.split('\n')).toEqual([
      'eve400',
      '1110',
      '4',
      'eveapp="x"touch: /host/x: Read-only file system',
      'touch: /secret/x: Read-only file system',
      '',
    ])
    await node.client.resource(configmaps, 'default').patch('live', { data: { a: '2', b: '2' } }, { type: 'merge' })
    await until('the update is there', async () => {
      const both = await node.inside(pod, 'cat /live/..data/deep/a /live/..data/b')
      expect(['11', '22']).toContain(both)
      return both === '22'
    })
  })

  test('an image as a volume, all of it or a folder, which nobody writes in', async () => {
    const reference = 'skein.local/busybox:1'
    const script = 'ls /all/bin/busybox /part/busybox; touch /all/x; grep -c " /all " /proc/mounts'
    const output = await printed(
      'with-image',
      `(${script}) 2>&1`,
      { volumes: [{ name: 'tools', image: { reference, pullPolicy: 'IfNotPresent' } }] },
      {
        volumeMounts: [
          { name: 'tools', mountPath: '/all' },
          { name: 'tools', mountPath: '/part', subPath: 'bin' },
        ],
      },
    )
    expect(output).toBe('/all/bin/busybox\n/part/busybox\ntouch: /all/x: Read-only file system\n1')
    await node.remove('with-image')
    const missing = { name: 'tools', image: { reference: 'skein.local/absent:1', pullPolicy: 'Never' } }
    await node.createPod('without-image', { volumes: [missing], containers: [shell(forever)] })
    expect(await node.told('without-image', 'ErrImageNeverPull')).toContain('skein.local/absent:1')
    await node.remove('without-image')
  })

  test('service variables, resource fields, arguments with variables, missing references', async () => {
    await node.client.resource(services, 'default').create({
      metadata: { name: 'my-db' },
      spec: { clusterIP: '10.43.7.7', ports: [{ name: 'sql', port: 5432 }] },
    })
    const output = await printed(
      'env',
      'echo $MY_DB_SERVICE_HOST $MY_DB_PORT_5432_TCP $MEM $0',
      {},
      {
        args: ['$(MEM)-$(UNKNOWN)-$$(MEM)'],
        env: [{ name: 'MEM', valueFrom: { resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } } }],
        resources: { limits: { memory: '64Mi' } },
      },
    )
    expect(output).toBe('10.43.7.7 tcp://10.43.7.7:5432 64 64-$(UNKNOWN)-$(MEM)')
    await node.createPod('noref', { containers: [shell(forever, { envFrom: [{ secretRef: { name: 'absent' } }] })] })
    const pod = await node.podWhen('noref', (p) => statusOf(p)?.state?.waiting?.reason === 'CreateContainerConfigError')
    expect(statusOf(pod)!.state!.waiting!.message).toBe('secret "absent" not found')
    await node.client.resource(secrets, 'default').create({ metadata: { name: 'absent' } })
    await node.podWhen('noref', isReady)
  })

  test('all of a ConfigMap as variables and as files, no service variables, another folder and name', async () => {
    const config = { data: { A: '1' }, binaryData: { raw: Buffer.from([0, 255, 10]).toString('base64') } }
    await node.client.resource(configmaps, 'default').create({ metadata: { name: 'words' }, ...config })
    const output = await printed(
      'worded',
      'echo "$X_A [$MY_DB_SERVICE_HOST] $PWD"; hostname; od -An -tu1 /words/raw; cat /words/A',
      {
        enableServiceLinks: false,
        hostnameOverride: 'other.example.com',
        volumes: [{ name: 'words', configMap: { name: 'words' } }],
      },
      {
        workingDir: '/bin',
        envFrom: [{ prefix: 'X_', configMapRef: { name: 'words' } }],
        volumeMounts: [{ name: 'words', mountPath: '/words' }],
      },
    )
    expect(output.replaceAll(/ +/g, ' ')).toBe('1 [] /bin\nother.example.com\n 0 255 10\n1')
  })

  test('names: hostname, subdomain, hostAliases, DNS policies', async () => {
    const output = await printed('named', 'hostname; tail -3 /etc/hosts; cat /etc/resolv.conf', {
      hostname: 'me',
      subdomain: 'sub',
      hostAliases: [{ ip: '10.9.9.9', hostnames: ['far', 'away'] }],
      dnsConfig: { searches: ['corp.example'], options: [{ name: 'ndots', value: '2' }] },
    })
    expect(output).toStartWith('me\n')
    expect(output).toContain('10.9.9.9\tfar\taway')
    expect(output).toContain('nameserver 10.43.0.10')
    expect(output).toContain('search default.svc.cluster.local svc.cluster.local cluster.local')
    expect(output).toContain('corp.example')
    expect(output).toContain('options ndots:2')
  })

  test('host network, PID and IPC; a process namespace shared among containers', async () => {
    const own = readFileSync('/proc/self/cmdline', 'utf8').split('\0')[0]
    const output = await printed(
      'host',
      'ls /sys/class/net | sort | head -1; readlink /proc/1/exe > /dev/null; cat /proc/$PARENT/cmdline | tr "\\\\0" "\\n" | head -1',
      { hostNetwork: true, hostPID: true, hostIPC: true },
      { env: [{ name: 'PARENT', value: String(process.pid) }] },
    )
    expect(output).toContain(own!)
    await node.createPod('shared', {
      shareProcessNamespace: true,
      restartPolicy: 'Never',
      containers: [shell('until ps | grep "[s]leep 77"; do sleep 0.1; done'), shell('sleep 77', { name: 'other' })],
    })
    const pod = await node.podWhen('shared', (p) => statusOf(p)?.state?.terminated !== undefined)
    expect(await node.logs(pod, 'main')).toContain('sleep 77')
  })

  test('probes: startup holds the others back, liveness restarts, readiness follows the program', async () => {
    // What the later probes look for is there when the first one succeeds.
    const script = 'until [ -e /tmp/go ]; do sleep 0.1; done; touch /tmp/live /tmp/ready /tmp/up; sleep 3600'
    const exists = (file: string) => ({
      exec: { command: ['test', '-e', `/tmp/${file}`] },
      periodSeconds: 1,
      timeoutSeconds: 60,
      failureThreshold: 1,
    })
    const pod = await node.createPod('probed', {
      terminationGracePeriodSeconds: 0,
      containers: [
        shell(script, {
          startupProbe: { ...exists('up'), failureThreshold: 1000 },
          livenessProbe: exists('live'),
          readinessProbe: exists('ready'),
        }),
      ],
    })
    await node.told('probed', 'Startup probe failed')
    await node.inside(pod, 'touch /tmp/go')
    const ready = await node.podWhen('probed', isReady)
    expect(statusOf(ready)!.restartCount).toBe(0)
    await node.inside(pod, 'rm /tmp/ready')
    await node.podWhen('probed', (p) => statusOf(p)?.ready === false && statusOf(p)?.state?.running !== undefined)
    await node.inside(pod, 'rm /tmp/live')
    const again = await node.podWhen('probed', (p) => (statusOf(p)?.restartCount ?? 0) > 0)
    expect(statusOf(again)!.lastState!.terminated!.exitCode).toBe(137)
    for (const reason of ['Pulled', 'Created', 'Started', 'Killing']) await node.told('probed', reason)
  })

  test('a probe that cannot run restarts nothing, and is reported until it can', async () => {
    const strict = { periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1 }
    const pod = await node.createPod('unprobed', {
      containers: [
        shell(forever, { livenessProbe: { exec: { command: ['/tmp/true'] }, ...strict } }),
        shell(forever, { name: 'port', livenessProbe: { httpGet: { port: 'http' }, ...strict } }),
      ],
    })
    const reported = () =>
      node.worker.warnings.flatMap(({ code, subject }) => (code === 'probe-cannot-run' ? subject : []))
    await until('both probes are reported', () => reported().length === 2)
    await node.told('unprobed', /^Liveness probe errored and resulted in unknown state: .*no such file/)
    await node.inside(pod, 'ln -s $(which busybox) /tmp/true')
    await until('the command runs', () => reported().join() === 'default/unprobed port liveness')
    const { status } = await node.podWhen('unprobed', isReady)
    expect(status!.containerStatuses!.map(({ restartCount }) => restartCount)).toEqual([0, 0])
    await node.remove('unprobed')
  })

  test('TCP and HTTP probes; a probe that hangs fails by its timeout', async () => {
    const page = '{ echo "HTTP/1.0 200 OK"; echo; }'
    await node.createPod('sockets', {
      containers: [
        shell(`while true; do ${page} | nc -l -p 8080 >/dev/null; done`, {
          name: 'main',
          ports: [{ name: 'web', containerPort: 8080 }],
          readinessProbe: { tcpSocket: { port: 'web' }, periodSeconds: 1, failureThreshold: 10 },
        }),
        shell('nc -ll -p 9090 -e sleep 60', {
          name: 'hangs',
          readinessProbe: { httpGet: { port: 9090 }, periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 1 },
        }),
      ],
    })
    const pod = await node.podWhen('sockets', (p) => statusOf(p)?.ready)
    expect(statusOf(pod, 'hangs')!.ready).toBe(false)
    // Before the program listens, a probe of it may fail otherwise.
    await node.told('sockets', /^Readiness probe failed: Get "http:.*:9090.*context deadline exceeded$/)
  })

  test('a sidecar is there before and after the main container; an ephemeral one joins', async () => {
    const pod = await node.createPod('sidecar', {
      restartPolicy: 'Never',
      initContainers: [shell('while true; do sleep 0.1; done', { name: 'side', restartPolicy: 'Always' })],
      containers: [shell('while [ ! -e /tmp/go ]; do sleep 0.1; done')],
    })
    const running = await node.podWhen('sidecar', isReady)
    expect(statusOf(running, 'side')).toMatchObject({ ready: true, started: true })
    const ephemeral = { name: 'debug', image: 'skein.local/busybox:1', command: ['sh', '-c', 'echo here'] }
    await node.client
      .resource(pods, 'default')
      .patch('sidecar', { spec: { ephemeralContainers: [ephemeral] } }, { type: 'strategic' }, 'ephemeralcontainers')
    const joined = await node.podWhen('sidecar', (p) => statusOf(p, 'debug')?.state?.terminated !== undefined)
    expect(await node.logs(joined, 'debug')).toBe('here\n')
    await node.exec(pod, 'main', ['touch', '/tmp/go'])
    const ended = await node.podWhen('sidecar', inPhase('Succeeded'))
    expect(statusOf(ended, 'side')!.state!.terminated).toBeDefined()
  })

  test('a running pod gets another image, and keeps its address', async () => {
    await node.createPod('changed', { containers: [shell('', { image: 'skein.local/nginx:1', command: undefined })] })
    const before = await node.podWhen('changed', isReady)
    const containers = [{ name: 'main', image: 'skein.local/busybox:1' }]
    await node.client.resource(pods, 'default').patch('changed', { spec: { containers } }, { type: 'strategic' })
    const after = await node.podWhen('changed', (pod) => statusOf(pod)!.image === 'skein.local/busybox:1')
    expect(after.status!.podIP).toBe(before.status!.podIP!)
    await node.told('changed', /^Container main definition changed, will be restarted$/)
  })

  test('a pod that came past the scheduler, and has no room, fails', async () => {
    await node.createPod('large', { containers: [shell(forever, { resources: { requests: { cpu: '1000' } } })] })
    const { status } = await node.podWhen('large', inPhase('Failed'))
    expect(status!.reason).toBe('OutOfcpu')
    expect(status!.message).toContain("Node didn't have enough resource: cpu, requested: 1000000, used: ")
  })

  test('a volume that nobody mounts keeps nobody waiting, and is made for an ephemeral container', async () => {
    const volumes = [{ name: 'late', secret: { secretName: 'late' } }]
    await node.createPod('unused', { volumes, containers: [shell(forever)] })
    await node.podWhen('unused', isReady)
    await node.client.resource(secrets, 'default').create({ metadata: { name: 'late' }, stringData: { word: 'here' } })
    const debug = shell('cat /late/word', { name: 'debug', volumeMounts: [{ name: 'late', mountPath: '/late' }] })
    await node.client
      .resource(pods, 'default')
      .patch('unused', { spec: { ephemeralContainers: [debug] } }, { type: 'strategic' }, 'ephemeralcontainers')
    const pod = await node.podWhen('unused', (now) => statusOf(now, 'debug')?.state?.terminated !== undefined)
    expect((await node.logs(pod, 'debug')).trim()).toBe('here')
  })
})
