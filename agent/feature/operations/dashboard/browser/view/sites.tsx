import { useState } from 'preact/hooks'
import { byName, uplinksOf } from '../../model/site.ts'
import { useMesh } from '../cluster/mesh.ts'
import { type Server, useServers } from '../cluster/servers.ts'
import { featureViews } from '../extension/installed.ts'
import { useLive } from '../state/live.ts'
import { linkTo, route } from '../state/route.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Search } from '../widget/controls.tsx'
import { Meter } from '../widget/indicators.tsx'
import { Card, Empty, Failure, Heading } from '../widget/layout.tsx'
import { LinkTable } from './mesh.tsx'
import { NodeTable } from './node-table.tsx'
import { TrafficTable } from './traffic-table.tsx'
import { SiteWorkloads } from './workloads.tsx'

interface Site {
  /** Empty for the servers whose site is not known yet. */
  name: string
  servers: Server[]
}

const words = texts.sites
const readyCount = ({ servers }: Site): number =>
  servers.filter(({ state }) => ['ready', 'cordoned'].includes(state)).length
const readyShare = (site: Site): number => readyCount(site) / site.servers.length

function SiteTile(site: Site) {
  const share = readyShare(site)
  return (
    <a class="card tile" href={linkTo('sites', site.name)}>
      <header>
        <h2>{site.name || words.unnamed}</h2>
      </header>
      <Meter share={share} tone={share === 1 ? 'good' : 'warn'}>
        {words.ready(readyCount(site), site.servers.length)}
      </Meter>
    </a>
  )
}

function SiteList({ sites }: { sites: Site[] }) {
  const [filter, setFilter] = useState('')
  const fits = matcher(filter)
  const shown = sites
    .filter(({ name, servers }) => fits([name, ...servers.map(({ key }) => key)].join(' ')))
    .sort((a, b) => readyShare(a) - readyShare(b) || byName(a.name, b.name))
  return (
    <>
      <Heading title={texts.views.sites}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
      </Heading>
      <div class="gallery">
        {shown.map((site) => (
          <SiteTile key={site.name} {...site} />
        ))}
      </div>
      {shown.length === 0 && <Empty>{texts.common.noMatch}</Empty>}
    </>
  )
}

function SitePage({ site, isOnly }: { site: Site; isOnly: boolean }) {
  const { view } = useMesh()
  const scope = { site: site.name, nodes: site.servers.map(({ key }) => key) }
  return (
    <>
      <Heading
        title={site.name || words.unnamed}
        above={isOnly ? words.only : <a href={linkTo('sites')}>{texts.views.sites}</a>}
      />
      <NodeTable title={texts.views.servers} servers={site.servers} />
      <SiteWorkloads {...scope} />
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
  const sites = [...Map.groupBy(servers, ({ site }) => site)].map(([name, own]): Site => ({ name, servers: own }))
  const wanted = view === 'sites' ? id : undefined
  if (wanted === undefined && sites.length > 1) return <SiteList sites={sites} />
  const site = sites.find(({ name }) => name === (wanted ?? name))
  if (site) return <SitePage site={site} isOnly={sites.length === 1} />
  return (
    <>
      <Heading title={wanted || texts.views.sites} />
      {error ? <Failure error={error} /> : <Empty isLoading={isLoading}>{words.noServers}</Empty>}
    </>
  )
}
