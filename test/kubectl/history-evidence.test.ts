import { afterAll, expect, test } from 'bun:test'
import { crashOf, evidenceNodes } from '../../agent/feature/operations/evidence/test/nodes.ts'
import { namespaces, nodes, pods } from '../../api/schema/generated/resources.ts'
import { startHistoryCluster } from './history-cluster.ts'

const fleet = await evidenceNodes()
const t = await startHistoryCluster({ isStill: true, findEvidence: fleet.node('s1').exchange.find })
const client = t.api.client('ann')
afterAll(() => Promise.all([t.stop(), fleet[Symbol.asyncDispose]()]))

const kubectl = (line: string): Promise<string> => t.must(...line.split(' '))

async function whyAs(user: string, object: string): Promise<string> {
  const file = `${fleet.directory}/query.json`
  await Bun.write(
    file,
    JSON.stringify({ apiVersion: 'history.skein.local/v1', kind: 'Explanation', spec: { object, namespace: 'shop' } }),
  )
  return kubectl(`create --raw /apis/history.skein.local/v1/explanations -f ${file} --as ${user}`)
}

test("a deleted pod's lines need pods/log in its own namespace, and only its node is believed", async () => {
  await kubectl('create namespace shop')
  await kubectl('create cronjob report -n shop --image=app --schedule=@daily')
  const uid = await kubectl('create job report-1 -n shop --from=cronjob/report -o jsonpath={.metadata.uid}')
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'report-1', uid, controller: true }]
  const spec = { nodeName: 's3', containers: [{ name: 'main', image: 'app' }] }
  const inShop = client.resource(pods, 'shop')
  const { metadata } = await inShop.create({ metadata: { name: 'report-1-a', ownerReferences }, spec })
  await inShop.create({ metadata: { name: 'report-1-b', ownerReferences }, spec: { ...spec, nodeName: 's4' } })
  await fleet.node('s3').report(crashOf(metadata!.uid!))
  await fleet.node('s4').report({ ...crashOf(metadata!.uid!), lines: ['forged'] })
  await kubectl('delete job/report-1 pod/report-1-a -n shop --force')
  await kubectl('create clusterrole objects --verb=get,list --resource=pods,cronjobs,nodes')
  await kubectl('create clusterrolebinding objects --clusterrole=objects --user=ben --user=cat')
  await kubectl('create rolebinding view -n shop --clusterrole=cluster-admin --user=cat')

  const why = await t.told('why', 'cronjob/report', '-n', 'shop')
  expect(why).toMatch(
    /Pod report-1-a: Container main crashed on .* UTC on node s3, with exit status 3. That pod no longer exists.*\n {2}\| bad row\n/,
  )
  expect(why).not.toContain('forged')
  expect(await whyAs('cat', 'pod/report-1-a')).toContain('"lines":["bad row"]')
  const hidden = await whyAs('ben', 'cronjob/report')
  expect(hidden).toContain('pods/log')
  expect(hidden).not.toContain('bad row')

  // No controller runs, so the binding stays, like that of a new tenant.
  await client.resource(namespaces).delete('shop')
  const finalized = `${fleet.directory}/namespace.json`
  await Bun.write(finalized, JSON.stringify({ ...(await client.resource(namespaces).get('shop')), spec: {} }))
  await kubectl(`replace --raw /api/v1/namespaces/shop/finalize -f ${finalized}`)
  await kubectl('create namespace shop')
  const formerTenant = await whyAs('cat', 'pod/report-1-a')
  expect(formerTenant).toContain('was deleted')
  expect(formerTenant).not.toMatch(/crashed|bad row/)
})

test("a node that is down shows what is known, and the agent's lines need nodes/log", async () => {
  await client
    .resource(nodes)
    .create({ metadata: { name: 's3' }, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } })
  const atMs = Date.now() - 1000
  await fleet
    .node('s3')
    .report({ id: 'run', node: 's3', cause: 'crashed', atMs, restartedMs: atMs + 1, lines: ['boom'] })
  fleet.network.cut('s3')
  expect(await t.told('why', 'node/s3')).toMatch(
    /no report of a stop.*\nThe agent crashed on .*\n {2}\| boom\n.*s3 could not be asked/,
  )
  const hidden = await whyAs('cat', 'node/s3')
  expect(hidden).toContain('nodes/log')
  expect(hidden).not.toContain('boom')
})
