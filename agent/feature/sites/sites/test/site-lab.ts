import { startLocalApi } from '../../../../../api/local/local-api.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { encodeRecord, stateKeys } from '../../../../../mesh/identity/member.ts'
import { Membership } from '../../../../../mesh/identity/membership.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../mesh/store/test/memory.ts'
import { startControl } from '../../../../control/control.ts'
import { crdInstaller } from '../../../../control/controller-runtime/crd-installer.ts'
import { addNodes, fakeNode } from '../../../../control/test/fake-worker.ts'
import { SiteController } from '../controller.ts'
import { siteCrds } from '../state.ts'

/** The real API and controllers in memory. The nodes a and b share one network, and c and d another. */
export async function siteLab({ voters = ['a'], installsCrd = true, joinedMs = [0, 1, 2, 3] } = {}) {
  const store = new MemoryStore({ clock })
  const api = await startLocalApi({ store, clock, log, peer: 'a' })
  const client = api.client('alice')
  const membership = await Membership.open({ store, peer: 'a', clock, log })
  const neighbourOf: Record<string, string> = { a: 'b', b: 'a', c: 'd', d: 'c' }
  const announce = (name: string, site?: string) =>
    membership.announce(
      name,
      { udp: [], webSocket: [] },
      { rendezvous: [], listens: false, neighbours: [neighbourOf[name]!], site },
    )
  for (const [number, name] of Object.keys(neighbourOf).entries()) {
    const value = encodeRecord({ format: 1, key: name, name, role: 'peer', number, joinedMs: joinedMs[number]! })
    const changes = [{ key: stateKeys.member(name), value }]
    await membership.change('join', () => ({ changes, preconditions: [], value: undefined }))
    await announce(name)
    await addNodes(client, [fakeNode(name)])
  }
  const featureControllers = installsCrd ? [crdInstaller([siteCrds])] : []
  const control = startControl({ client, term: 1, clock, log, clusterCaPem: '', featureControllers })
  await control.ready()
  const onChange = (changed: () => void) => membership.onChange(changed)
  const controller = new SiteController({ client, membership, voters: () => voters, onChange, log })
  const until = async (holds: () => unknown) => {
    while (!(await holds())) await Bun.sleep(10)
  }
  const describe = async () => {
    const { items } = await client.resource(sites).list()
    return items
      .map(({ metadata, spec, status }) => `${metadata!.name}${spec?.home ? '*' : ''}:${status?.nodes}`)
      .join(' ')
  }
  return {
    api,
    store,
    client,
    membership,
    controller,
    announce,
    until,
    labelsOf: async (name: string) => (await client.resource(nodes).get(name)).metadata!.labels ?? {},
    /** Waits for Sites such as `home*:a,b other:c`. */
    untilSites: (text: string) => until(async () => (await describe().catch(String)) === text),
    async [Symbol.asyncDispose]() {
      await controller.stop()
      await control.stop()
      membership.stop()
      await api.stop()
    },
  }
}
