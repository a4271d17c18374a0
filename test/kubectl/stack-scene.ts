import '../lab/needs-root.ts'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { admissionPlugins } from '../../agent/feature/sites/site-deployment/admission.ts'
import { fates } from '../../agent/feature/sites/site-deployment/test/objects.ts'
import { StackCluster } from '../../agent/feature/sites/site-deployment/test/stack-cluster.ts'
import { openClients, requireClients } from '../../agent/payload/client-programs.ts'
import { isReason } from '../../api/object/api-error.ts'
import { configmaps, pods, secrets } from '../../api/schema/generated/resources.ts'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { startTestServer } from './test-server.ts'

/** Simulated sites with the real API server and controllers. Helm's pods run as processes, with their ServiceAccount's permissions. */
export async function startStackScene(siteCount: number) {
  const runs = new Map<string, Promise<void>>()
  const names = Array.from({ length: siteCount }, (_, at) => `s${String(at + 1).padStart(2, '0')}`)
  const t: StackCluster = await StackCluster.start(names, {
    fateOf(pod) {
      const { name, image } = pod.spec!.containers[0]!
      if (name === 'helm' && !runs.has(pod.metadata!.uid!))
        runs.set(pod.metadata!.uid!, runHelm(pod).catch(ignoreDeleted))
      const read = (ref: typeof configmaps | typeof secrets) =>
        t.cluster.api.registry.view().get(ref, pod.metadata!.namespace!, 'settings')?.object.data
      // The application does not start with the setting `bad`.
      const isMisconfigured = /"(bad|YmFk)"/.test(JSON.stringify([read(configmaps), read(secrets)]))
      return name === 'helm' || isMisconfigured ? 'pend' : (fates[image!] ?? 'run')
    },
  })
  const server = await startTestServer({}, t.cluster.store)
  for (const plugin of admissionPlugins(server.api.registry)) server.api.registry.admission.add(plugin)
  const programs = await openClients(requireClients(), [join(server.directory, 'programs')])

  async function runHelm(pod: Pod): Promise<void> {
    const { name = '', namespace } = pod.metadata!
    const [inputs, HOME] = ['inputs', 'tmp'].map((one) => mkdtempSync(join(server.directory, one))) as [string, string]
    const { data = {} } = await t.of(secrets, namespace).get(pod.spec!.volumes![0]!.secret!.secretName!)
    for (const file in data) writeFileSync(join(inputs, file), data[file]!, 'base64')
    const KUBECONFIG = await server.kubeconfig(`system:serviceaccount:${namespace}:${pod.spec!.serviceAccountName}`, [])
    const env = { HOME, TMPDIR: HOME, KUBECONFIG, TERMINATION_LOG: join(HOME, 'message') }
    const command = [join(programs, 'kubectl'), 'skein-helm-job', inputs]
    const exitCode = await Bun.spawn(command, { env, stdio: ['ignore', 'ignore', 'ignore'] }).exited
    if (exitCode === 0) return t.cluster.workers.finish(await t.of(pods, namespace).get(name), 'Succeeded')
    const state = { terminated: { exitCode, message: readFileSync(env.TERMINATION_LOG, 'utf8') } }
    const status = { containerStatuses: [{ name: 'helm', state }] }
    await t.of(pods, namespace).patch(name, { status }, { type: 'merge' }, 'status')
  }

  async function stop(): Promise<void> {
    await t.cluster.control.stop()
    await Promise.all(runs.values())
    await t.cluster.workers.stop()
    await t.cluster.api.stop()
    await server.stop()
  }

  return { t, runs, directory: server.directory, helm: join(programs, 'helm'), [Symbol.asyncDispose]: stop }
}

function ignoreDeleted(error: unknown): void {
  if (!isReason(error, 'NotFound')) throw error
}
