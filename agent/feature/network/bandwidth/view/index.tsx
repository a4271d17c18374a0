import { siteOf } from '../../../../../api/object/site.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import {
  Empty,
  Facts,
  Failure,
  type FeatureView,
  fieldIs,
  kindAt,
  type Subject,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import { rulesOf, type SiteValues, settingsName } from '../shared/rules.ts'

const configMapKind = kindAt('v1', 'configmaps', 'ConfigMap')

function Limits({ object }: Subject) {
  const stored = useCollection(configMapKind, {
    namespace: 'kube-system',
    fieldSelector: fieldIs('metadata.name', settingsName),
  })
  if (stored.error) return <Failure error={stored.error} />
  if (stored.isLoading) return <Empty isLoading />
  const site = siteOf(object)
  const rules = rulesOf((stored.rows[0]?.object as ConfigMap | undefined)?.data)
  const textOf = (key: keyof SiteValues): string | undefined =>
    [site, '*'].map((name) => rules.find((one) => one.site === name)?.[key].join('; ')).find(Boolean)
  return (
    <>
      <p>
        The nodes of a site share these limits for images, upgrades and backups. Change them with skein bandwidth set.
      </p>
      <Facts
        facts={[
          ['Site', site],
          ['Download limit, bytes/s', textOf('download') ?? 'none'],
          ['Upload limit, bytes/s', textOf('upload') ?? 'none'],
          ['Hours', textOf('hours') ?? 'always'],
        ]}
      />
    </>
  )
}

export const view: FeatureView = {
  objectTab: { title: 'Bandwidth', Component: Limits, appliesTo: ({ kind }) => kind.id === 'nodes' },
}
