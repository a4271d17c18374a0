import { Fragment } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { siteOf } from '../../../../../api/object/site.ts'
import type { SessionInfo } from '../model/protocol.ts'
import { byName } from '../model/site.ts'
import { useAllowed } from './cluster/access.ts'
import { useCollection } from './cluster/collection.ts'
import { hasAny } from './cluster/has-any.ts'
import { nodes, servedKinds } from './cluster/kinds.ts'
import type { Page, Section } from './extension/feature-view.ts'
import { remembered, useLive, useResponse } from './state/live.ts'
import { chosenNamespace, linkTo } from './state/route.ts'
import { texts } from './text/texts.ts'
import { usePermittedPages } from './view/pages.ts'
import { Icon, icons, PathIcon } from './widget/icon.tsx'

interface Entry {
  title: string
  icon: string
  link: string
  section: Section | 'top'
  optional?: Omit<NonNullable<Page['optional']>, 'purpose'>
}

/** With more sites, the navigation lists only the site that is open. */
const maxListedSites = 6
const optionalKinds = ['cronjobs.batch', 'ingresses.networking.k8s.io', 'ingressroutes.traefik.io']
const kindSections: Record<keyof typeof texts.oftenUsed, Section> = {
  pods: 'applications',
  'cronjobs.batch': 'applications',
  configmaps: 'applications',
  secrets: 'applications',
  events: 'applications',
  services: 'network',
  'ingresses.networking.k8s.io': 'network',
  'ingressroutes.traefik.io': 'network',
  persistentvolumeclaims: 'storage',
  namespaces: 'cluster',
}

/** The sections that the user has opened, separated by spaces. */
const openSections = remembered('sections')

function useEntries(): Entry[] {
  const [kinds, namespace] = [useLive(servedKinds), useLive(chosenNamespace)]
  const pages = usePermittedPages().map(({ name, title, icon, optional, section = 'cluster' }): Entry => {
    return { title, icon, link: linkTo(name), section, optional }
  })
  const lists = Object.entries(texts.oftenUsed).flatMap(([id, title]) => {
    const kind = kinds.find((served) => served.id === id)
    const mayList = useAllowed(
      kind && {
        verb: 'list',
        group: kind.group,
        resource: kind.resource,
        namespace: kind.isNamespaced ? namespace : '',
      },
    )
    const section = kindSections[id as keyof typeof kindSections]
    const optional = optionalKinds.includes(id) ? { isInUse: () => hasAny(kind!, { namespace }) } : undefined
    return kind && mayList !== false ? [{ title, icon: icons.list, link: linkTo('list', id), section, optional }] : []
  })
  return [...pages, ...lists]
}

/** An optional entry checks whether its feature is in use when its section is opened, and when the user leaves its page. */
function EntryLink({ entry, current, onClick }: { entry: Entry; current: string; onClick(): void }) {
  const { title, icon, link, optional } = entry
  const [namespace, isCurrent] = [useLive(chosenNamespace), link === current]
  const { value, error } = useResponse(async () => isCurrent || optional?.isInUse?.(namespace), [namespace, isCurrent])
  // A failed check hides nothing.
  if (optional && !isCurrent && !value && !error) return null
  return (
    <a href={link} aria-current={isCurrent && 'page'} onClick={onClick}>
      <PathIcon path={icon} />
      {title}
    </a>
  )
}

function SiteLinks({ open }: { open: string }) {
  const names = [...new Set(useCollection(nodes, {}).rows.flatMap(({ object }) => siteOf(object) ?? []))].sort(byName)
  if (names.length < 2) return null
  return (
    <div class="site-links minor">
      {names
        .filter((name) => names.length <= maxListedSites || name === open)
        .map((name) => (
          <a key={name} href={linkTo('sites', name)} aria-current={name === open && 'location'}>
            {name}
          </a>
        ))}
    </div>
  )
}

/** A sidebar with collapsible sections. On a phone it is a bar at the bottom, whose last button shows the sections. */
export function Navigation({ session, parts: [view = '', id = ''] }: { session: SessionInfo; parts: string[] }) {
  const entries = useEntries()
  const opened = useLive(openSections).split(' ').filter(Boolean)
  const listLink = id === nodes.id ? linkTo('servers') : linkTo('list', id)
  const current = view === 'list' || view === 'object' ? listLink : linkTo(view)
  const currentSection = entries.find(({ link }) => link === current)?.section
  const [revealed, setRevealed] = useState(currentSection)
  const [isMenuOpen, setMenuOpen] = useState(false)
  useLayoutEffect(() => {
    setRevealed(currentSection)
    setMenuOpen(false)
  }, [current, currentSection])
  const isOpen = (section: string) => section === revealed || opened.includes(section)
  const toggle = (section: string) => {
    openSections.set((isOpen(section) ? opened.filter((other) => other !== section) : [...opened, section]).join(' '))
    if (section === revealed) setRevealed(undefined)
  }
  const linkOf = (entry: Entry) => (
    <Fragment key={entry.link}>
      <EntryLink {...{ entry, current }} onClick={() => setMenuOpen(false)} />
      {entry.link === linkTo('sites') && <SiteLinks open={view === 'sites' ? id : ''} />}
    </Fragment>
  )
  const linksOf = (wanted: string) => entries.filter(({ section }) => section === wanted).map(linkOf)
  const sections = Object.entries(texts.sections).filter(([section]) => linksOf(section).length > 0)
  return (
    <nav class="side" aria-label={texts.shell.navigation}>
      <p class="brand">
        <Icon name="skein" />
        <span>
          <b>{session.cluster}</b>
          <small>{texts.shell.servedBy(session.node)}</small>
        </span>
      </p>
      {linksOf('top')}
      <button type="button" class="menu" aria-expanded={isMenuOpen} onClick={() => setMenuOpen(!isMenuOpen)}>
        <Icon name="menu" />
        {texts.shell.menu}
      </button>
      <div class="sections">
        {sections.map(([section, title]) => (
          <div key={section}>
            <button
              type="button"
              disabled={isMenuOpen}
              aria-expanded={isMenuOpen || isOpen(section)}
              onClick={() => toggle(section)}
            >
              {title}
              <Icon name="expand" />
            </button>
            <div>{(isMenuOpen || isOpen(section)) && linksOf(section)}</div>
          </div>
        ))}
        {linkOf({ title: texts.views.features, icon: icons.add, link: linkTo('features'), section: 'top' })}
      </div>
      <small class="who">{texts.shell.signedInAs(session.user)}</small>
    </nav>
  )
}
