/** Name, where it is used, and its meaning in Markdown. */
export type NameEntry = readonly [name: string, place: string, description: string]

/** Every name that begins with `skein.local/`, by the section of the reference page that lists it. */
// biome-ignore format: one line for each name
export const nameCatalogue: Record<string, readonly NameEntry[]> = {
  'Labels that you set': [
    ['device.skein/allowed', 'Namespace', '`true` or `false`: whether pods may request [devices](../tasks/devices.md), regardless of Pod Security.'],
    ['skein.local/ingress', 'Node', '`false` keeps the [ingress proxy](../tasks/ingress-and-tls.md) off this node.'],
    ['skein.local/autonomy', 'Namespace', '`site` lets a cut-off site [manage its share](../tasks/autonomy.md) of the workloads.'],
    ['skein.local/site', 'Node', 'The [site](../tasks/sites.md) of the node. Skein sets it unless you do.'],
  ],
  'Annotations that you set': [
    ['skein.local/allowed-addresses', 'Namespace', 'Reserved addresses that the namespace [may use](../tasks/load-balancers.md#port-conflicts-and-grants), such as `10.43.0.50, 192.168.1.240/28`.'],
    ['skein.local/allowed-ports', 'Namespace', 'Reserved ports that the namespace [may use](../tasks/load-balancers.md#port-conflicts-and-grants), such as `22, UDP/53, 8000-8099`.'],
    ['skein.local/ingress-budget', 'Namespace', "A whole number from 1 to 64 that multiplies the namespace's limits in the ingress proxy."],
    ['skein.local/message', 'any object', 'The reason for a change. The [history](../tasks/history.md) shows it with the change that set the annotation.'],
    ['skein.local/publish', 'Ingress, Service', '`"true"`, or host names and `PUBLIC:PORT` pairs separated by commas. [Publishes](../tasks/publishing.md) the object from behind NAT.'],
    ['skein.local/publish-nodes', 'Ingress, Service', 'The nodes at which published connections end, separated by commas. The default is every node with a ready pod.'],
    ['skein.local/share-host', 'Ingress, Gateway, route', "Other namespaces that may use the object's host names, separated by commas, or `*`."],
    ['skein.local/traffic-scope', 'Service', "`site` [confines the Service](../tasks/services-across-sites.md#confine-a-service-to-the-site) to pods in the client's site. The default is `cluster`."],
  ],
  'Labels that Skein sets': [
    ['skein.local/certificate', 'Secret', 'Marks a Secret whose [certificate](../tasks/certificates.md) Skein issued.'],
    ['skein.local/served-by-nodes', 'Service in `kube-system`', 'Each node delivers the traffic of this Service to its own ingress proxy.'],
    ['skein.local/site-deployment', 'Deployment, Pod', 'The [SiteDeployment](../tasks/site-deployments.md) that it belongs to.'],
  ],
  'Annotations that Skein sets': [
    ['skein.local/api-port', 'Node', 'The [port](ports.md) behind the Service `kubernetes` on this node.'],
    ['skein.local/certificate-sha256', 'Secret', 'The digest of the issued certificate. Skein uses it to detect that someone else replaced the certificate.'],
    ['skein.local/certificate-signer', 'Secret', '`skein` for the private CA, or the directory URL of the ACME server.'],
    ['skein.local/certificate-terms', 'Secret', 'The settings with which the certificate was issued.'],
    ['skein.local/crd-revision', 'CustomResourceDefinition', "The revision of one of Skein's own CRDs. The leader replaces only earlier revisions."],
    ['skein.local/discovered', 'Site', 'Skein created the Site, and deletes it when it has neither nodes nor settings.'],
    ['skein.local/dns-port', 'Node', 'The [port](ports.md) behind the cluster DNS on this node.'],
    ['skein.local/entrance', 'Node', "The address inside the cluster at which this node accepts reverse tunnels for published applications."],
    ['skein.local/gateway', 'Service in `kube-system`', 'The Gateway for which this Service holds an address.'],
    ['skein.local/host', 'Node', "The host's addresses and the ports that are in use on it, as JSON."],
    ['skein.local/host-claims', 'Ingress, Gateway, route', 'When the object claimed each host name. Clients cannot change it.'],
    ['skein.local/networks', 'Node', 'The local networks of the node, used to choose the node that announces a pool address.'],
    ['skein.local/port-claims', 'Service', 'When the object claimed each port. Clients cannot change it.'],
    ['skein.local/site-deployment-hash', 'Deployment', 'The version of its SiteDeployment that was last rolled out to it.'],
    ['skein.local/proxy', 'Node', 'The ports that the ingress proxy serves, and the ports that it could not open, as JSON.'],
    ['skein.local/publish-status', 'Ingress, Service', 'Where the published object is reachable, or why it is not.'],
    ['skein.local/unbound-replicas', 'Namespace, on a branch', 'The replicas of each Deployment that had no node when the site was cut off. The rest of the cluster places them.'],
    ['skein.local/renewed-by-leader', 'Lease in `kube-node-lease`', 'The leader renews this Lease while the node is alive, so the node does not write it.'],
    ['skein.local/renamed-from', 'Site', 'The former name, while `skein site rename` is in progress.'],
    ['skein.local/site-assignment', 'Node', 'How the node got its site, as JSON.'],
    ['skein.local/site-zone', 'Node', 'The value that Skein gave to `topology.kubernetes.io/zone`. Skein leaves any other value alone.'],
    ['skein.local/silent-neighbours', 'Node', 'The neighbours that respond neither on their link nor to ARP, separated by commas.'],
    ['skein.local/verdict', 'Node', '`dead`, `cut-off` or `lost`, while the node is [unreachable](../tasks/failover.md).'],
    ['skein.local/verdict-time', 'Node', 'When the node got its verdict.'],
  ],
  'Conditions and status values': [
    ['skein.local/Addressed', 'Service condition', 'Whether the Service has a pool address and is reachable there.'],
    ['skein.local/PortsAvailable', 'Service condition', 'Present and `False` while a port or address of the Service is not served everywhere.'],
    ['skein.local/PortUnavailable', 'port error in the status of an Ingress', 'The ingress proxy cannot open this port.'],
    ['skein.local/Published', 'Service condition', 'Whether the Service is published.'],
  ],
  'Classes and Secret types': [
    ['skein.local/acme-issuer', 'Secret type', 'An ACME issuer. See [cluster settings](flags.md#cluster-settings).'],
    ['skein.local/nodes', '`loadBalancerClass`', "The Service uses the nodes' addresses, even if a pool exists."],
    ['skein.local/notify', 'Secret type', 'A receiver of alerts. See [cluster settings](flags.md#cluster-settings).'],
    ['skein.local/pool', '`loadBalancerClass`', 'The Service gets a pool address or no address.'],
    ['skein.local/proxy', 'controller of an IngressClass or GatewayClass', 'Selects the built-in ingress proxy.'],
  ],
}
