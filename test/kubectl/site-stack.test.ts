/** One run of the real Helm. site-stack-limits.long.ts has upgrades and refusals. */
import { expect, test } from 'bun:test'
import { configmaps } from '../../api/schema/generated/resources.ts'
import { startStackScene } from './stack-scene.ts'

test("Helm installs a stack's manifests with the site's values", async () => {
  await using scene = await startStackScene(1)
  const { t } = scene
  await t.create({ manifests: 'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  site: $(SKEIN_SITE)' })
  await t.untilSites('Ready')
  expect((await t.of(configmaps, 'shop-s01').get('a')).data).toEqual({ site: 's01' })
}, 300_000)
