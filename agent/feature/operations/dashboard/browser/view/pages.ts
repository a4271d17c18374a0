import type { Access } from '../../model/protocol.ts'
import { useAllowed } from '../cluster/access.ts'
import type { Page } from '../extension/feature-view.ts'
import { featureViews } from '../extension/installed.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, route } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { icons } from '../widget/icon.tsx'
import { Kinds } from './kinds.tsx'
import { Overview } from './overview.tsx'
import { Servers } from './servers.tsx'
import { Sites } from './sites.tsx'
import { Workloads } from './workloads.tsx'

const listNodes = (): Access => ({ verb: 'list', resource: 'nodes' })
const topPage = (
  name: keyof typeof texts.views & keyof typeof icons,
  Component: Page['Component'],
  needs?: Page['needs'],
): NamedPage => ({
  name,
  title: texts.views[name],
  icon: icons[name],
  section: 'top',
  Component,
  needs,
})

type NamedPage = Page & { name: string }

/** The pages at `#/NAME`, in the order of the navigation. */
export const pages: readonly NamedPage[] = [
  topPage('sites', Sites, listNodes),
  topPage('overview', Overview),
  topPage('servers', Servers, listNodes),
  topPage('workloads', Workloads),
  ...featureViews.flatMap(({ name, page }) => (page ? [{ ...page, name }] : [])),
  { name: 'kinds', title: texts.views.kinds, icon: icons.kinds, Component: Kinds },
]

const otherViews = ['list', 'object', 'create', 'features']

/** The route to show. An empty or unknown route leads to the user's start page, and is empty until that page is known. */
export function useShownRoute(): string[] {
  const parts = useLive(route)
  const seesSites = useAllowed(listNodes())
  if (otherViews.includes(parts[0]!) || pages.some(({ name }) => name === parts[0])) return parts
  return seesSites === undefined ? [] : [seesSites ? 'sites' : 'overview']
}

export function usePermittedPages(): typeof pages {
  const namespace = useLive(chosenNamespace)
  return pages.filter(({ needs }) => useAllowed(needs?.(namespace)) !== false)
}
