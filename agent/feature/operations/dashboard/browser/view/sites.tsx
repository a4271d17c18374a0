import { useState } from 'preact/hooks'
import { boundSiteOf } from '../../../../../../api/object/site.ts'
import { isPartOfFailover } from '../../../cluster-health/shared/failovers.ts'
import type { ClusterHealth, Incident } from '../../../cluster-health/shared/health.ts'
import { isUp } from '../../model/server.ts'
import { uplinksOf } from '../../model/site.ts'
import type { AdminResponse } from '../cluster/admin.ts'
import { useCollection } from '../cluster/collection.ts'
import { namespaces } from '../cluster/kinds.ts'
import { useMesh } from '../cluster/mesh.ts'
import { useServers } from '../cluster/servers.ts'
import { disconnection } from '../cluster/streams.ts'
import { useWorkloads } from '../cluster/workloads.ts'
import { featureViews } from '../extension/installed.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, linkTo, linkToObject, route } from '../state/route.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Search } from '../widget/controls.tsx'
import { IncidentList, incidentTexts, incidentTone, useHealth } from '../widget/incidents.tsx'
import { Badge } from '../widget/indicators.tsx'
import { Card, Empty, Failure, Heading, Notes } from '../widget/layout.tsx'
import { Losses } from '../widget/losses.tsx'
import { LinkTable } from './mesh.tsx'
import { ServerList } from './node-table.tsx'
import { affects, isHealthy, type Site, sitesOf, siteTones, unhealthyKey } from './site-contents.ts'
import { TrafficTable } from './traffic-table.tsx'
import { SiteWorkloads } from './workloads.tsx'

interface HealthProps {
  health: AdminResponse<ClusterHealth>
}

const words = texts.sites
const incidentsAtFirst = 3

/** Losses have a card of their own. */
const withoutLosses = ({ value }: HealthProps['health']): Incident[] =>
  value?.incidents.filter((one) => !one.isLoss && !isPartOfFailover(one, value)) ?? []

function StateBadge({ site: { state }, health }: HealthProps & { site: Site }) {
  const isChecking = state === 'unknown' && health.isLoading
  return <Badge tone={siteTones[state]}>{isChecking ? texts.overview.looking : words.states[state]}</Badge>
}

/** Says what could not be checked. */
function Doubts({ health: { value, error, isLoading } }: HealthProps) {
  const lines = value?.unknown.map(incidentTexts.notKnown) ?? [error?.message ?? words.notChecked]
  return isLoading ? null : <Notes tone="quiet" lines={lines} />
}

function Incidents({ title, incidents = [] }: { title: string; incidents?: Incident[] }) {
  const rest = incidents.slice(incidentsAtFirst)
  return incidents.length === 0 ? null : (
    <Card title={title}>
      <IncidentList incidents={incidents.slice(0, incidentsAtFirst)} />
      {rest.length > 0 && (
        <details>
          <summary>{texts.common.more(rest.length)}</summary>
          <IncidentList incidents={rest} />
        </details>
      )}
    </Card>
  )
}

function SiteTile({ site, health }: HealthProps & { site: Site }) {
  const { name, servers, workloads, state } = site
  return (
    <a class={`card tile site-${siteTones[state]}`} href={linkTo('sites', name)}>
      <header>
        <h2>{name || words.unnamed}</h2>
        <StateBadge {...{ site, health }} />
      </header>
      <div class="muted">
        <p>{words.up(servers.filter(isUp).length, servers.length)}</p>
        {workloads.length > 0 && state !== 'cut-off' && state !== 'lost' && (
          <p>{words.healthy(workloads.filter(isHealthy).length, workloads.length)}</p>
        )}
      </div>
    </a>
  )
}

function SiteList({ sites, health }: HealthProps & { sites: Site[] }) {
  const [filter, setFilter] = useState('')
  const fits = matcher(filter)
  const shown = sites.filter(({ name, servers }) => fits([name, ...servers.map(({ key }) => key)].join(' ')))
  const incidents = Map.groupBy(filter ? [] : withoutLosses(health), incidentTone)
  return (
    <>
      <Heading title={texts.views.sites}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
      </Heading>
      <Doubts health={health} />
      <Incidents title={words.incidents} incidents={incidents.get('bad')} />
      <div class="gallery">
        {shown.map((site) => (
          <SiteTile key={site.name} {...{ site, health }} />
        ))}
      </div>
      {shown.length === 0 && <Empty>{texts.common.noMatch}</Empty>}
      {!filter && <Losses losses={health.value?.losses} />}
      <Incidents title={words.warnings} incidents={incidents.get('warn')} />
    </>
  )
}

/** Shows nothing to a user who may not list namespaces. */
function BoundNamespaces({ site }: { site: string }) {
  const { rows } = useCollection(namespaces, {})
  const bound = rows.filter(({ object }) => boundSiteOf(object) === site)
  return bound.length === 0 ? null : (
    <Card title={words.boundNamespaces}>
      {bound.map(({ key, object }) => (
        <p key={key}>
          <a href={linkToObject(namespaces.id, object.metadata)}>{object.metadata.name}</a>
        </p>
      ))}
    </Card>
  )
}

function SitePage({ site, health, isOnly }: HealthProps & { site: Site; isOnly: boolean }) {
  const { view } = useMesh()
  const scope = { site: site.name, nodes: site.servers.map(({ key }) => key) }
  const incidents = withoutLosses(health).filter((incident) => isOnly || affects(incident, site))
  const losses = health.value?.losses?.filter(({ server = '' }) => isOnly || scope.nodes.includes(server))
  return (
    <>
      <Heading
        title={site.name || words.unnamed}
        above={isOnly ? words.only : <a href={linkTo('sites')}>{texts.views.sites}</a>}
      >
        <StateBadge {...{ site, health }} />
      </Heading>
      <Doubts health={health} />
      <Incidents title={words.incidents} incidents={incidents} />
      <Losses losses={losses} />
      <ServerList title={texts.views.servers} servers={site.servers} />
      <BoundNamespaces site={site.name} />
      <SiteWorkloads workloads={site.workloads} />
      {featureViews.map(({ name, SiteCard }) => SiteCard && <SiteCard key={name} {...scope} />)}
      {view && !isOnly && (
        <Card title={words.uplink}>
          <LinkTable links={uplinksOf(view.links, scope.nodes)} empty={texts.mesh.noLinks} />
        </Card>
      )}
      {view && <TrafficTable nodes={view.nodes.filter(({ name }) => scope.nodes.includes(name))} />}
    </>
  )
}

/** `#/sites` lists the sites, and `#/sites/NAME` shows one. A cluster with one site needs no list. */
export function Sites() {
  const [view, id] = useLive(route)
  const { servers, isLoading, error } = useServers()
  const { workloads } = useWorkloads(useLive(chosenNamespace))
  const health = useHealth(servers.map(({ site, state }) => site + state).join() + unhealthyKey(workloads))
  const sites = sitesOf(servers, workloads, useLive(disconnection) ? undefined : health.value)
  const wanted = view === 'sites' ? id : undefined
  if (wanted === undefined && sites.length > 1) return <SiteList {...{ sites, health }} />
  const site = sites.find(({ name }) => name === (wanted ?? name))
  if (site) return <SitePage {...{ site, health }} isOnly={sites.length === 1} />
  return (
    <>
      <Heading title={wanted || texts.views.sites} />
      {error ? <Failure error={error} /> : <Empty isLoading={isLoading}>{words.noServers}</Empty>}
    </>
  )
}
