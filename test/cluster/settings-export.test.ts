import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { password, useEverySetting } from '../fixtures/every-setting.ts'
import { nodeState } from '../kubectl/settings-checks.ts'
import { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'

test('an export of every setting applies to a new cluster in one pass, and exports the same again', async () => {
  const lab = await Lab.forTest('export')
  try {
    const options = { flags: ['--dht', 'none', '--site', 'office'], images: [] }
    const [source, target] = [await lab.publicServer('old', 1, options), await lab.publicServer('new', 2, options)]
    await Promise.all([source.up(), target.up()])
    await useEverySetting(source)
    const exported = await source.ask('export', '--secrets')

    const { objects, settings } = await nodeState()
    const names = objects.flatMap(({ name, isManaged }) => (isManaged ? [] : `name: ${name.replace(/NAME$/, '')}`))
    const expected = [...names, ...settings.map(({ resource }) => `kind: ${resource.kind}\n`)]
    expect(expected.filter((text) => !exported.includes(text))).toEqual([])
    expect(exported).toContain('every: "6h"')
    expect(exported).not.toMatch(/^ *(uid|resourceVersion|managedFields|status|skein.local\/author):|last-applied/m)
    const withoutSecrets = await source.ask('export')
    expect(withoutSecrets).toContain('# Not included: the Secret skein-stack-till/payment-lyon')
    expect(withoutSecrets).not.toMatch(new RegExp(`kind: Secret|${password}`))

    await target.takeRecoveryKey()
    // Flux creates the namespaces, and then tries all other objects before it creates any.
    const spaces = exported.split('---\n').filter((one) => one.includes('\nkind: Namespace\n'))
    await target.kubectl(['apply', '-f', '-'], { stdin: spaces.join('---\n') })
    await target.kubectl(['apply', '--server-side', '--force-conflicts', '--dry-run=server', '-f', '-'], {
      stdin: exported,
    })
    expect(await target.kubectl(['get', 'crd', '-o', 'name'])).not.toMatch(/metallb|snapshot/)
    // MetalLB's chart would refuse the CRD that a pool installs. This HelmChart waits for its Secret.
    const spec = { chart: 'metallb', repo: 'https://charts.shop.test', authSecret: { name: 'absent' } }
    const chart = {
      apiVersion: 'helm.cattle.io/v1',
      kind: 'HelmChart',
      metadata: { name: 'lb', namespace: 'kube-system' },
      spec,
    }
    await target.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(chart) })
    const refused = target.kubectl(['apply', '--dry-run=server', '-f', '-'], { stdin: exported })
    await expect(refused).rejects.toThrow('the HelmChart lb has not installed its CRD yet')
    await target.kubectl(['delete', '-n', 'kube-system', 'helmchart', 'lb'])

    await target.kubectl(['apply', '-f', '-'], { stdin: exported })
    expect(await target.ask('export', '--secrets')).toBe(exported)
    const accepted = '--for=condition=Accepted'
    await target.kubectl(['wait', '-n', 'metallb-system', accepted, 'bgppeer/router', '--timeout=60s'])
    await until('health names the missing site', async () => {
      const { stdout } = await target.skein(['health', '--data-dir', target.dataDirectory])
      return stdout.includes('belongs to the site lyon, which has no node')
    })
  } finally {
    await lab.close()
  }
}, 300_000)
