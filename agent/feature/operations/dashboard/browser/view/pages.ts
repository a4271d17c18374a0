import { useAllowed } from '../cluster/access.ts'
import type { Page } from '../extension/feature-view.ts'
import { featureViews } from '../extension/installed.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { icons } from '../widget/icon.tsx'
import { Kinds } from './kinds.tsx'
import { Mesh } from './mesh.tsx'
import { Overview } from './overview.tsx'
import { Workloads } from './workloads.tsx'

/** The pages at `#/NAME`, in the order of the navigation. The first is the default. */
export const pages: readonly (Page & { name: string })[] = [
  { name: 'overview', title: texts.views.overview, icon: icons.overview, Component: Overview },
  {
    name: 'mesh',
    title: texts.views.mesh,
    icon: icons.mesh,
    Component: Mesh,
    needs: () => ({ verb: 'list', resource: 'nodes' }),
  },
  { name: 'workloads', title: texts.views.workloads, icon: icons.workloads, Component: Workloads },
  ...featureViews.flatMap(({ name, page }) => (page ? [{ ...page, name }] : [])),
  { name: 'kinds', title: texts.views.kinds, icon: icons.kinds, Component: Kinds },
]

export function usePermittedPages(): typeof pages {
  const namespace = useLive(chosenNamespace)
  return pages.filter(({ needs }) => useAllowed(needs?.(namespace)) !== false)
}
