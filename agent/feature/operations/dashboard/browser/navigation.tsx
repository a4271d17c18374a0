import { useLayoutEffect, useState } from 'preact/hooks'
import type { SessionInfo } from '../model/protocol.ts'
import { useAllowed } from './cluster/access.ts'
import { servedKinds } from './cluster/kinds.ts'
import type { Section } from './extension/feature-view.ts'
import { remembered, useLive } from './state/live.ts'
import { chosenNamespace, linkTo } from './state/route.ts'
import { texts } from './text/texts.ts'
import { usePermittedPages } from './view/pages.ts'
import { Icon, icons, PathIcon } from './widget/icon.tsx'

interface Entry {
  title: string
  icon: string
  link: string
  section: Section | 'top'
}

const topPages = ['overview', 'workloads', 'kinds']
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
  nodes: 'cluster',
  namespaces: 'cluster',
}

/** The sections that the user has opened, separated by spaces. */
const openSections = remembered('sections')

function useEntries(): Entry[] {
  const [kinds, namespace] = [useLive(servedKinds), useLive(chosenNamespace)]
  const pages = usePermittedPages().map(({ name, title, icon, section = 'cluster' }): Entry => {
    return { title, icon, link: linkTo(name), section: topPages.includes(name) ? 'top' : section }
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
    return kind && mayList !== false ? [{ title, icon: icons.list, link: linkTo('list', id), section }] : []
  })
  return [...pages, ...lists]
}

/** A sidebar with collapsible sections. On a phone it is a bar at the bottom, whose last button shows the sections. */
export function Navigation({ session, parts: [view, id = ''] }: { session: SessionInfo; parts: string[] }) {
  const entries = useEntries()
  const opened = useLive(openSections).split(' ').filter(Boolean)
  const current = view === 'list' || view === 'object' ? linkTo('list', id) : linkTo(view || 'overview')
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
  const linksOf = (wanted: string) =>
    entries
      .filter(({ section }) => section === wanted)
      .map(({ title, icon, link }) => (
        <a key={link} href={link} aria-current={link === current && 'page'} onClick={() => setMenuOpen(false)}>
          <PathIcon path={icon} />
          {title}
        </a>
      ))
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
            <div>{linksOf(section)}</div>
          </div>
        ))}
      </div>
      <small class="who">{texts.shell.signedInAs(session.user)}</small>
    </nav>
  )
}
