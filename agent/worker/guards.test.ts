import { beforeAll, expect, test } from 'bun:test'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { persistentvolumeclaims, persistentvolumes, pods } from '../../api/schema/generated/resources.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { writeImageArchive } from '../../test/fixtures/images/archive.ts'
import { until, untilEqual } from '../../test/lab/until.ts'
import { seccompDirectory } from './container-config/seccomp.ts'
import { testOnNode } from './test/namespace.ts'
import { forever, inPhase, shell, statusOf } from './test/pod.ts'

testOnNode('what a worker refuses, and what it takes along', import.meta.path, { images: ['busybox'] }, (node) => {
  let crashing: Pod
  /** Of the logs of its runs. */
  let logs: string
  beforeAll(async () => {
    // Its third run comes after some seconds, and takes the log of the first along: meanwhile the others are tested.
    crashing = await node.createPod('crashing', {
      volumes: [{ name: 'data', emptyDir: {} }],
      containers: [
        shell('echo run >> /data/runs; cat /data/runs; test $(wc -l < /data/runs) = 3 && sleep 1000; exit 1', {
          volumeMounts: [{ name: 'data', mountPath: '/data', subPath: 'a/b' }],
        }),
      ],
    })
    logs = join(node.directory, 'worker/logs', `default_crashing_${crashing.metadata!.uid}`, 'main')
    await node.podWhen('crashing', (pod) => statusOf(pod)?.restartCount === 1)
    writeFileSync(join(logs, '0.log.20260101-000000.gz'), 'as rotation leaves it')
  })

  test.each([
    [
      'sandboxed',
      { runtimeClassName: 'gvisor' },
      'FailedCreatePodSandBox',
      'runtimeclasses.node.k8s.io "gvisor" not found',
    ],
    [
      'windows',
      { os: { name: 'windows' }, restartPolicy: 'Never' },
      'PodOSNotSupported',
      "Failed to admit pod as the OS field doesn't match node OS",
    ],
    [
      'sysctl',
      { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '9' }] } },
      'SysctlForbidden',
      'forbidden sysctl: "kernel.msgmax" not allowlisted',
    ],
  ])('isolation that is not there does not start a pod as if it were: %s', async (name, spec, reason, message) => {
    await node.createPod(name, { ...spec, containers: [shell(forever)] })
    expect(await node.told(name, reason)).toContain(message)
    if (reason !== 'FailedCreatePodSandBox') {
      const { status } = await node.podWhen(name, inPhase('Failed'))
      expect(status).toMatchObject({ reason, message: expect.stringContaining(`Pod was rejected: `) })
    }
    await node.remove(name)
  })

  test('a container may do what its profile in the folder of the kubelet lets it, and does not start without', async () => {
    // Of this namespace alone.
    expect(Bun.spawnSync(['mount', '-t', 'tmpfs', 'tmpfs', '/var/lib']).exitCode).toBe(0)
    mkdirSync(join(seccompDirectory, 'own'), { recursive: true })
    const syscalls = [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }]
    writeFileSync(
      join(seccompDirectory, 'own/no-folders.json'),
      JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls }),
    )
    const containers = [shell('mkdir /a 2>/dev/null && echo may || echo may not')]
    const confined = (localhostProfile: string) => ({
      containers,
      securityContext: { seccompProfile: { type: 'Localhost', localhostProfile } },
    })
    expect(await node.logs(await node.ended('confined', confined('own/no-folders.json')), 'main')).toBe('may not\n')
    expect(await node.logs(await node.ended('free', { containers }), 'main')).toBe('may\n')
    await node.createPod('unknown', confined('gone.json'))
    expect(await node.told('unknown', 'Failed')).toContain(`${seccompDirectory}/gone.json`)
    for (const name of ['confined', 'free', 'unknown']) await node.remove(name)
  })

  test('a variable comes from a file of the pod, and not from one of the node that a link leads to', async () => {
    const secret = join(node.directory, 'of-the-node')
    writeFileSync(secret, "A='secret'\n")
    const volumeMounts = [{ name: 'data', mountPath: '/data' }]
    const pod = (script: string) => ({
      volumes: [{ name: 'data', emptyDir: {} }],
      restartPolicy: 'Never',
      initContainers: [shell(script, { name: 'writer', volumeMounts })],
      containers: [
        shell('echo "$A"', {
          env: [{ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'data', path: 'own/env', key: 'A' } } }],
        }),
      ],
    })
    const written = pod(`mkdir /data/own; echo "A='from a file'" > /data/env; ln -s ../env /data/own/env`)
    expect(await node.logs(await node.ended('told', written), 'main')).toBe('from a file\n')
    await node.createPod('astray', pod(`mkdir /data/own; ln -s ${secret} /data/own/env`))
    const { status } = await node.podWhen('astray', (found) => statusOf(found)?.state?.waiting?.message !== undefined)
    const { reason, message } = statusOf({ status } as Pod)!.state!.waiting!
    expect(reason).toBe('CreateContainerConfigError')
    expect(message).toContain('leads out of its volume')
    for (const name of ['told', 'astray']) await node.remove(name)
  })

  test('the root of a pod with users of its own is nobody outside, and has its volumes all the same', async () => {
    const volumeMounts = [
      { name: 'data', mountPath: '/data' },
      { name: 'data', mountPath: '/below', subPath: 'a/b' },
      { name: 'labels', mountPath: '/labels', readOnly: true },
    ]
    const script =
      'id -u; touch /data/own /below/own; stat -c %u:%g /data/own /labels/all /etc/hosts; cat /labels/all; echo'
    const create = (name: string) =>
      node.createPod(
        name,
        {
          hostUsers: false,
          volumes: [
            { name: 'data', emptyDir: {} },
            { name: 'labels', downwardAPI: { items: [{ path: 'all', fieldRef: { fieldPath: 'metadata.labels' } }] } },
          ],
          containers: [shell(`${script}; ${forever}`, { volumeMounts })],
        },
        { labels: { app: 'x' } },
      )
    const seen = new Set<string>()
    for (const name of ['users-1', 'users-2']) {
      const { metadata } = await create(name)
      const pod = await node.podWhen(name, inPhase('Running'))
      await until('it has said all', async () => (await node.logs(pod, 'main')).includes('app="x"'))
      expect(await node.logs(pod, 'main')).toBe('0\n0:0\n0:0\n0:0\napp="x"\n')
      const [, first, count] = (await node.inside(pod, 'cat /proc/self/uid_map')).split(/\s+/)
      seen.add(first!)
      expect([Number(first) > 1e9, count]).toEqual([true, '65536'])
      // On the disk it is root's, as it would be without.
      const own = join(node.directory, 'worker/pods', metadata!.uid!, 'volumes/data')
      expect([statSync(join(own, 'own')).uid, statSync(join(own, 'a/b/own')).uid]).toEqual([0, 0])
    }
    expect(seen.size).toBe(2)
    for (const name of ['users-1', 'users-2']) await node.remove(name)
  })

  test('a pod whose port of the node another has is rejected, and the next one after it is not', async () => {
    const containers = [shell(forever, { ports: [{ containerPort: 80, hostPort: 8123 }] })]
    await node.createPod('first-there', { containers })
    await node.podWhen('first-there', inPhase('Running'))
    await node.createPod('too-late', { containers })
    expect((await node.podWhen('too-late', inPhase('Failed'))).status!.reason).toBe('NodePorts')
    // Its object goes last: by then its port is free.
    await node.client.resource(pods, 'default').delete('first-there')
    await node.podGone('first-there')
    await node.createPod('in-time', { containers })
    await node.podWhen('in-time', inPhase('Running'))
    for (const name of ['too-late', 'in-time']) await node.remove(name)
  })

  test('a subPath by a variable that has no value fails, and mounts nothing else', async () => {
    const [empty, missing] = ['empty', 'missing'].map((name) => ({
      ...shell(forever, { env: [{ name: 'EMPTY', value: '' }] }),
      name,
      volumeMounts: [{ name: 'data', mountPath: '/data', subPathExpr: name === 'empty' ? '$(EMPTY)' : 'x/$(NONE)' }],
    }))
    await node.createPod('expression', {
      volumes: [{ name: 'data', emptyDir: {} }],
      containers: [empty!, missing!],
    })
    const pod = await node.podWhen('expression', (one) =>
      ['empty', 'missing'].every((name) => statusOf(one, name)?.state?.waiting?.message),
    )
    const waitingOf = (name: string) => statusOf(pod, name)!.state!.waiting!
    expect(waitingOf('empty')).toEqual({
      reason: 'CreateContainerConfigError',
      message: 'missing value for EMPTY',
    })
    expect(waitingOf('missing').message).toBe('missing value for NONE')
    await node.remove('expression')
  })

  test('a container runs with the group that it was given, whoever its image runs as', async () => {
    const pod = await node.ended('grouped', {
      securityContext: { runAsGroup: 3000 },
      containers: [shell('id -u; id -g')],
    })
    expect(await node.logs(pod, 'main')).toBe('0\n3000\n')
  })

  test.each([
    ['Merge', [0, 7, 50]],
    ['Strict', [0, 7]],
  ])('groups that an image gives its user, by the policy %s: %j', async (supplementalGroupsPolicy, groups) => {
    const name = supplementalGroupsPolicy.toLowerCase()
    const [image, folder] = [`skein.local/${name}:1`, join(node.directory, name)]
    const plain = await node.ended(`${name}-image`, {
      volumes: [{ name: 'root', hostPath: { path: join(folder, 'root'), type: 'DirectoryOrCreate' } }],
      containers: [
        shell('cp -a /bin /etc /new; echo staff:x:50:root >>/new/etc/group', {
          volumeMounts: [{ name: 'root', mountPath: '/new' }],
        }),
      ],
    })
    expect(plain.status!.phase).toBe('Succeeded')
    writeImageArchive(
      join(folder, 'tar'),
      { name: image, layers: [join(folder, 'root')], config: { Env: ['PATH=/bin'] } },
      join(folder, 'layout'),
    )
    await node.worker.importImages(join(folder, 'tar'))
    const pod = await node.ended(name, {
      securityContext: { supplementalGroups: [7], supplementalGroupsPolicy },
      containers: [shell('id -G', { image })],
    })
    expect((await node.logs(pod, 'main')).trim()).toBe(groups.join(' '))
    expect(statusOf(pod)!.user!.linux!.supplementalGroups!.toSorted((a, b) => a - b)).toEqual(groups)
  })

  test('a pod whose memory is bounded as a whole gets no more', async () => {
    const file = '/sys/fs/cgroup/memory.max'
    const pod = await node.ended('bounded', {
      resources: { limits: { memory: '64Mi' } },
      containers: [shell(`cat ${file} 2>/dev/null || cat /sys/fs/cgroup/memory/memory.limit_in_bytes`)],
    })
    expect(await node.logs(pod, 'main')).toBe(`${64 << 20}\n`)
  })

  test('a volume that is a device is one in its container, and nowhere mounted', async () => {
    const image = join(node.directory, 'device.img')
    writeFileSync(image, 'on the device'.padEnd(1 << 20, '\0'))
    const device = Bun.spawnSync(['losetup', '--find', '--show', image]).stdout.toString().trim()
    try {
      const spec = {
        accessModes: ['ReadWriteOnce'],
        volumeMode: 'Block',
        volumeName: 'device',
        storageClassName: '',
        resources: { requests: { storage: '1Mi' } },
      }
      const claims = node.client.resource(persistentvolumeclaims, 'default')
      const claim = await claims.create({ metadata: { name: 'device' }, spec })
      await claims.patch('device', { status: { phase: 'Bound' } }, { type: 'merge' }, 'status')
      const terms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }]
      await node.client.resource(persistentvolumes).create({
        metadata: { name: 'device' },
        spec: {
          accessModes: spec.accessModes,
          volumeMode: 'Block',
          capacity: { storage: '1Mi' },
          local: { path: device },
          nodeAffinity: { required: { nodeSelectorTerms: terms } },
          claimRef: { namespace: 'default', name: 'device', uid: claim.metadata!.uid },
        },
      })
      const volumes = [{ name: 'raw', persistentVolumeClaim: { claimName: 'device' } }]
      const volumeDevices = [{ name: 'raw', devicePath: '/dev/raw' }]
      const script = 'test -b /dev/raw && head -c 13 /dev/raw'
      const pod = await node.ended('device', { volumes, containers: [shell(script, { volumeDevices })] })
      expect(await node.logs(pod, 'main')).toBe('on the device')
      // Rook passes a device on in this way to the container that prepares an OSD.
      const volumeMounts = [{ name: 'bridge', mountPath: '/mnt' }]
      const bridged = await node.ended('bridged', {
        volumes: [...volumes, { name: 'bridge', emptyDir: { medium: 'Memory' } }],
        initContainers: [shell('cp -a /dev/raw /mnt/raw', { name: 'copy', volumeDevices, volumeMounts })],
        containers: [shell('head -c 13 /mnt/raw', { volumeMounts, securityContext: { privileged: true } })],
      })
      expect(await node.logs(bridged, 'main')).toBe('on the device')
      await node.createPod('mounted', {
        volumes,
        containers: [shell(forever, { volumeMounts: [{ name: 'raw', mountPath: '/raw' }] })],
      })
      await node.told('mounted', 'volume raw has volumeMode Block, but is specified in volumeMounts')
      await node.remove('mounted')
    } finally {
      Bun.spawnSync(['losetup', '--detach', device])
    }
  })

  test('a folder made for a subPath can be written by who can write in the volume', async () => {
    const pod = await node.ended('writer', {
      volumes: [{ name: 'data', emptyDir: {} }],
      containers: [
        shell('echo written > /data/file && cat /data/file', {
          securityContext: { runAsUser: 1000 },
          volumeMounts: [{ name: 'data', mountPath: '/data', subPath: 'deep/er' }],
        }),
      ],
    })
    expect(await node.logs(pod, 'main')).toBe('written\n')
  })

  test('a run that is removed takes its logs and mounts along; the one before is still read', async () => {
    const pod = await node.podWhen(
      'crashing',
      (one) => statusOf(one)?.restartCount === 2 && statusOf(one)?.state?.running !== undefined,
    )
    await untilEqual('the logs that are left', async () => readdirSync(logs).sort(), ['1.log', '2.log'])
    expect(await node.logs(pod, 'main', { previous: true })).toBe('run\nrun\n')
    const below = `/worker/pods/${pod.metadata!.uid}/volume-subpaths/data/main/`
    const mounts = async () => {
      const lines = readFileSync('/proc/self/mounts', 'utf8').split('\n')
      return lines.flatMap((line) => line.split(' ')[1]?.split(below)[1] ?? []).sort()
    }
    await untilEqual('the mounts that are left', mounts, ['1-0', '2-0'])
    expect(inPhase('Running')(pod)).toBe(true)
  })
})
