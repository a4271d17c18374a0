/** Descriptions of the cluster settings, by the title of their check. Objects, keys and defaults come from the schemas. */
export const settingDescriptions: Record<string, { about?: string; keys?: Record<string, string> }> = {
  'ConfigMap admission-configuration': {
    about: 'Configures admission plugins. See [namespace restrictions](security.md#restrict-a-namespace).',
    keys: {
      PodSecurity: 'The configuration of Pod Security Admission as YAML: `defaults` and `exemptions`.',
      ResourceQuota: 'The configuration of the ResourceQuota plugin as YAML: `limitedResources`.',
    },
  },
  'ConfigMap audit-policy': {
    about: 'Selects the API requests that the [audit log](../tasks/audit-log.md) records.',
    keys: { 'policy.yaml': 'A Kubernetes audit policy (`audit.k8s.io/v1`).' },
  },
  'ConfigMap authentication-configuration': {
    about: 'Configures [OpenID Connect providers and anonymous requests](../tasks/oidc.md).',
    keys: { 'config.yaml': 'A Kubernetes AuthenticationConfiguration (`apiserver.config.k8s.io/v1`).' },
  },
  'Secret skein-sign-in-NAME of type skein.local/oidc-client': {
    about: 'Adds the button NAME for [signing in to the dashboard](../tasks/oidc.md#sign-in-to-the-dashboard).',
    keys: {
      issuer: 'An `issuer.url` of the authentication configuration.',
      clientId: "The client ID. It must be one of that issuer's `audiences`.",
      clientSecret: 'The secret of a confidential client.',
      scopes: 'The scopes to request, separated by spaces.',
    },
  },
  'Secret skein-registries': {
    about:
      'Registry mirrors, credentials and TLS settings [for all full peers](../tasks/registries.md#configure-the-whole-cluster).',
    keys: {
      'registries.yaml': "The settings in k3s's format.",
      'ca.crt': 'CA certificates, for `ca_file: ca.crt`.',
      'tls.crt': 'A client certificate, for `cert_file: tls.crt`.',
      'tls.key': 'Its key, for `key_file: tls.key`.',
    },
  },
  'ConfigMap kube-dns': {
    about:
      'Configures the cluster DNS. See [DNS forwarding](../tasks/load-balancers.md#forward-dns-queries-to-local-name-servers).',
    keys: {
      hosts: 'A JSON or YAML map of names for all pods, each with addresses or another name.',
      stubDomains: 'A JSON or YAML map of up to 64 zones, each with up to three name servers.',
      upstreamNameservers:
        "Up to three name servers for all other external names. Without the key, each node uses its host's name servers.",
    },
  },
  'ConfigMap skein-upgrade': {
    about: 'Configures [upgrades](../tasks/upgrade.md) and [host reboots](../tasks/host-reboots.md).',
    keys: {
      trustedKeys: 'The public keys that may sign releases, one on each line. `skein upgrade trust` writes this key.',
      windows: 'Maintenance windows, one on each line: a site or `*`, days, hours and a time zone.',
      reboots: '`when-required` reboots a server when its operating system asks for that.',
    },
  },
  'ConfigMap skein-failover': {
    about: 'Configures [failover](../tasks/failover.md). `skein failover` writes this object.',
    keys: {
      enabled: 'Whether fast failover applies outside autonomous namespaces. A new cluster starts with `true`.',
      loneNodeToleration:
        'Replaces the default toleration on an unreachable node that is alone in its site, from `0s` to `365d`.',
    },
  },
  'ConfigMap skein-site-authority': {
    about: "Configures the cluster's [private CA](../tasks/certificates.md#use-the-private-ca-for-internal-names).",
    keys: { domains: 'Additional domains that the CA may sign for, separated by commas or white space. No wildcards.' },
  },
  'ConfigMap skein-bandwidth': {
    about:
      'The [limits of bulk transfers](../tasks/metered-connections.md#limit-bulk-transfers). `skein bandwidth` writes this object.',
    keys: {
      download: 'On each line a site or `*`, and its limit in bytes per second, from `20k`, or `none`.',
      upload: 'The same for the traffic out of a site.',
      hours: 'On each line a site or `*`, and either `always` or hours such as `daily 22:00-06:00 Europe/Berlin`.',
    },
  },
  'ConfigMap skein-backup': {
    about:
      'The [backup settings](../tasks/backup.md#keep-the-settings-in-git). A key that is absent leaves the value in `skein-snapshots` or `skein-volume-backups` in force.',
    keys: {
      destinations: 'On each line `ADDRESS secret=NAME`, and optionally `nodes=NAME,NAME`. At most 8.',
      every: 'The interval between snapshots, from `10s` to `366d`, or `never`.',
      keep: 'The number of snapshots, and of backups of each volume, to keep in each place, from 1 to 1000.',
      volumes:
        '`true` backs up volumes with each scheduled snapshot. `false` also turns off the warning about volumes without a backup.',
      volumeRate: "The limit of each node's volume uploads in bytes per second, from `20k`, or `none`.",
    },
  },
  'Secret skein-backup-NAME of type skein.local/backup-destination': {
    about: 'The credentials of a [backup destination](../tasks/backup.md#copy-backups-off-site).',
    keys: {
      AWS_ACCESS_KEY_ID: 'Required for S3.',
      AWS_SECRET_ACCESS_KEY: 'Required for S3.',
      AWS_SESSION_TOKEN: 'For temporary credentials.',
      AWS_REGION: 'S3 needs this or `AWS_ENDPOINT_URL`.',
      AWS_ENDPOINT_URL: "The URL of an S3 server other than Amazon's.",
      S3_ADDRESSING_STYLE: '`path`, which is the default, or `virtual`.',
      S3_DELETE_VERSIONS: '`true` deletes all versions of each file that Skein deletes.',
      SFTP_HOST_KEY: "Required for SFTP: the fingerprint of the server's key.",
      SFTP_KEY_FILE: 'Refused in a Secret. Use `SFTP_KEY`.',
      SFTP_KEY_PASSPHRASE: 'The passphrase of the private key.',
      SFTP_PASSWORD: 'SFTP needs this or `SFTP_KEY`.',
      SFTP_KEY: 'The private key itself.',
    },
  },
  'ConfigMap skein-volume-backups': {
    about:
      'The settings of [volume backups](../tasks/volume-backups.md). `skein snapshot schedule` writes this object.',
    keys: {
      enabled:
        '`true` backs up volumes with each snapshot. `false` also turns off the warning about volumes without a backup.',
      rate: "The limit of each node's uploads in bytes per second, from `20k`, or `none`.",
    },
  },
  'ConfigMap skein-snapshots': {
    about: 'The [backup](../tasks/backup.md) schedule. `skein snapshot schedule` writes this object.',
    keys: {
      every: 'The interval between snapshots, from `10s` to `366d`, or `never`.',
      keep: 'The number of snapshots to keep on each node that stores them and in each destination, from 1 to 1000.',
    },
  },
  'Secret skein-dns-zone-NAME of type skein.local/dns-zone': {
    about: 'A zone in which a site [publishes host names](../tasks/dns-names.md). `skein dns add` writes this object.',
    keys: {
      zone: 'The name of the zone, or `local` for mDNS.',
      site: 'The site whose nodes maintain the records. For `local` also `*`.',
      server: "The zone's primary server, as `HOST` or `HOST:PORT`. Required except for `local`.",
      key: 'The TSIG key, as `tsig-keygen` writes it or as `ALGORITHM:NAME:SECRET`. Required except for `local`.',
      'owner-id':
        'Marks the records of this cluster and site. It must be unique and never change. Required except for `local`.',
      'txt-prefix': 'Goes before the names of ownership records. It must never change.',
      namespaces: 'The namespaces that may publish names, separated by commas.',
      'allow-names': 'Reserved names that may be published, separated by commas.',
      addresses: 'Which addresses are published: `site`, `public` or `all`.',
      state: 'With `removing`, the site deletes its records and then this Secret.',
    },
  },
  'Secret skein-issuer-NAME of type skein.local/acme-issuer': {
    about:
      'One ACME issuer for [TLS certificates](../tasks/certificates.md). `skein certificate add-issuer` writes this object.',
    keys: {
      server: 'The `https://` URL of the ACME directory.',
      'account.key':
        'The account key: an unencrypted ECDSA P-256 private key in PEM format. This key or the next is required.',
      'restricted-account.key':
        'Replaces `account.key` if `namespaces` is set, so that earlier releases cannot use the issuer.',
      'ca.crt': "The CA for the ACME server's own TLS certificate, if that CA is not publicly trusted.",
      domains: 'The domains that use this issuer. If empty, the issuer is used for every public name.',
      namespaces: 'The namespaces that may use this issuer, or `*`. Required with `dns`, as is `domains`.',
      dns: 'The DNS-01 provider: `rfc2136`, `acme-dns` or `cloudflare`. Without it, the issuer uses HTTP-01.',
      'dns-server': "`HOST[:PORT]` of the zone's primary server, or the URL of the provider's API.",
      'dns-key': 'The TSIG key, the acme-dns accounts or the Cloudflare API token.',
      'dns-check-servers':
        "The IP addresses at which Skein waits for the record. The default is the zone's name servers.",
    },
  },
  'Secret skein-notify-NAME of type skein.local/notify': {
    about:
      'One receiver of [alerts](../tasks/alerts.md), with one of `webhook`, `mail` and `heartbeat`. `skein notify add` writes this object.',
    keys: {
      webhook: 'The URL of the webhook. Skein only ever displays its host, and does not follow redirects.',
      format:
        'The [message format](../tasks/alerts.md#chat-services) of the webhook. By default it is detected from the URL.',
      heartbeat: "The URL of a dead man's switch.",
      every: 'The interval of the heartbeat, from `5s` to `1d`. The default is `5m`.',
      token: 'Sent to the webhook as `Authorization: Bearer`.',
      mail: 'The email addresses of the recipients.',
      smtp: 'The mail server as `HOST[:PORT]`. The default port is 587 with a login and 25 without. Use `smtps://HOST` or port 465 for implicit TLS.',
      from: 'The email address of the sender.',
      user: 'The SMTP login. Skein sends it only over TLS, to a server with a valid certificate.',
      password: 'The password for `user`.',
      'ca.crt': "The CA for the server's certificate, if that CA is not publicly trusted.",
      after: 'How long a warning must last before the alert is sent, from `5s` to `1d`.',
    },
  },
}
