import { expect, test } from 'bun:test'
import type { Client } from '../../../../api/client/client.ts'
import { siteLabel } from '../../../../api/object/site.ts'
import { configmaps, namespaces, secrets } from '../../../../api/schema/generated/resources.ts'
import { nodeState } from '../../../../test/kubectl/settings-checks.ts'
import { installCrds } from '../../../control/controller-runtime/crd-installer.ts'
import { isWindowOpen } from '../../../framework/bulk/windows.ts'
import { addZone } from '../../network/site-dns/admin.ts'
import { upgradeSchema } from '../../operations/upgrade/model/settings.ts'
import { siteDeploymentCrds } from '../site-deployment/settings.ts'
import { siteDeployments } from '../site-deployment/shared/kind.ts'
import { readSites, renameSite } from './admin.ts'
import { SiteSettings } from './site-settings.ts'
import { siteLab } from './test/site-lab.ts'

const { siteReferences } = await nodeState()
const night = 'daily 02:00-04:00 UTC'

async function labWith(windows: string, installsCrd = true) {
  const lab = await siteLab({ installsCrd })
  const { client } = lab
  await lab.until(async () => (await readSites(client, [])).summaries.flatMap(({ nodes }) => nodes).length === 4)
  if (installsCrd) await lab.untilSites('site-a*:a,b site-c:c,d')
  await client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
  const maps = client.resource(configmaps, 'kube-system')
  await maps.create({ metadata: { name: 'skein-upgrade' }, data: { windows } })
  const settings = new SiteSettings(siteReferences, lab.api.registry.view())
  return { ...lab, maps, settings, windows: async () => (await maps.get('skein-upgrade')).data!.windows }
}

/** Fails after this many writes. */
function interrupted(client: Client, writes: number): Client {
  const resource: Client['resource'] = (ref, namespace) =>
    new Proxy(client.resource(ref, namespace), {
      get(api, verb: 'get') {
        if (['create', 'patch', 'delete'].includes(verb) && writes-- <= 0) throw new Error('power cut')
        return api[verb].bind(api)
      },
    })
  return { ...client, resource }
}

test.each([true, false])(
  'settings follow a rename that is interrupted after each write (Site CRD: %p)',
  async (hasCrd) => {
    const windowsOf = (site: string) => `# site-c\n${site} ${night}\n\nsite-a ${night}\n`
    await using lab = await labWith(windowsOf('site-c'), hasCrd)
    const { client, settings } = lab
    const limits = { download: 'site-c 1M\n* 2M', upload: '* 50k', hours: 'site-c always' }
    await lab.maps.create({ metadata: { name: 'skein-bandwidth' }, data: limits })
    const zone = {
      zone: 'shop.example',
      site: 'site-c',
      server: 'ns.example',
      key: `hmac-sha256:key:${btoa('x'.repeat(32))}`,
    }
    const add = () => addZone(client, { bySite: () => new Map([['site-c', []]]) } as never, zone, true)
    await add()
    await installCrds(client, siteDeploymentCrds)
    const tills = client.resource(siteDeployments, 'kube-system')
    const specOf = (site: string) => ({
      template: {},
      overrides: [{ site, replicas: 3 }],
      firstSites: [site, 'site-a'],
    })
    await tills.create({ metadata: { name: 'till' }, spec: specOf('site-c') })

    for (let outcome: unknown = 'power cut', tries = 0; outcome !== undefined && tries < 30; tries++) {
      expect(outcome).toContain('power cut')
      outcome = await renameSite(interrupted(client, 1), settings, 'site-c', 'shop').catch(String)
      const { windows } = upgradeSchema.read({ windows: await lab.windows() })
      for (const node of ['c', 'd'])
        expect(isWindowOpen(windows!, (await lab.labelsOf(node))[siteLabel]!, 12 * 3600_000)).toBe(false)
    }
    expect(await lab.windows()).toBe(windowsOf('shop'))
    expect((await tills.get('till')).spec).toMatchObject(specOf('shop'))
    expect(Object.fromEntries(settings.of('shop').map(({ setting, value }) => [setting, value]))).toEqual({
      'download limit': '1M',
      'upload limit': '50k',
      'transfer window': 'always',
      'DNS zone': 'shop.example',
      'maintenance window': night,
    })
    expect(settings.warnings()).toEqual([])

    // A new site with the old name must not own the renamed site's records.
    await add()
    const { items } = await client.resource(secrets, 'kube-system').list()
    expect(new Set(items.map(({ data }) => data!['owner-id'])).size).toBe(2)
  },
  30_000,
)

test('settings of unknown sites raise warnings, and a rename moves them without replacing any', async () => {
  await using lab = await labWith(`old ${night}\ntypo ${night}\n* ${night}`)
  const { client, settings } = lab
  await lab.maps.create({
    metadata: { name: 'skein-bandwidth' },
    data: { download: 'old 1M\nsite-c 2M', upload: 'old 1M' },
  })
  expect(settings.warnings()).toMatchObject([
    { code: 'bandwidth-unknown-site', subject: 'old' },
    { code: 'site-unknown', text: expect.stringMatching(/window of old in .*skein-upgrade.*1 more/) },
  ])
  await expect(renameSite(client, settings, '*', 'site-c')).rejects.toThrow('there is no site')
  await renameSite(client, settings, 'old', 'site-c')
  expect(await lab.windows()).toStartWith(`site-c ${night}\ntypo`)
  expect((await lab.maps.get('skein-bandwidth')).data).toEqual({ download: 'old 1M\nsite-c 2M', upload: 'site-c 1M' })
}, 30_000)

test('no node moves if the copied settings would exceed their limit', async () => {
  await using lab = await labWith(`${'#\n'.repeat(999)}site-c ${night}`)
  await expect(renameSite(lab.client, lab.settings, 'site-c', 'shop')).rejects.toThrow('more than 1000 lines')
  expect((await lab.labelsOf('c'))[siteLabel]).toBe('site-c')
}, 30_000)
