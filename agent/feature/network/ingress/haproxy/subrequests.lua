-- Requests that the proxy makes for a client: forward authentication and error pages. They go through a socket in the
-- jail to one of HAProxy's own frontends, so the response has been validated and its head is limited.

-- A reply has to fit into one buffer.
local max_body_bytes = 20 * 1024

local function set_of(list)
  local set = {}
  for name in list:gmatch('[^,]+') do set[name] = true end
  return set
end

local hop_by_hop = set_of('connection,keep-alive,content-length,transfer-encoding,te,trailer,upgrade,expect,skein-mirror')

-- `head` has the method, the target, the headers and "end" on a line each. An empty header only hides the client's.
local function request_text(head, backend, client_headers, only)
  local method, target, own = head:match('^([^\n]+)\n([^\n]*)(.*)\nend$')
  local lines, given = { method .. ' ' .. target:gsub('%s', '%%20') .. ' HTTP/1.1', 'connection: close' }, {}
  if backend then lines[#lines + 1] = 'skein-mirror: ' .. backend end
  if method ~= 'GET' and method ~= 'HEAD' then lines[#lines + 1] = 'content-length: 0' end
  for name, value in own:gmatch('\n([^:]+):([^\n]*)') do
    given[name:lower():gsub('%W', '-')] = true
    if value ~= '' then lines[#lines + 1] = name .. ': ' .. value end
  end
  for line, name in client_headers:gmatch('(([^:\r\n]+):[^\r\n]*)') do
    if not (given[name:gsub('%W', '-')] or hop_by_hop[name]) and (not only or only[name]) then
      lines[#lines + 1] = line
    end
  end
  return table.concat(lines, '\r\n') .. '\r\n\r\n'
end

local function read_head(socket)
  local status = tonumber((socket:receive('*l') or ''):match('^HTTP/1%.%d (%d+)') or '')
  local headers = {}
  while status do
    local line = socket:receive('*l')
    if not line then return nil end
    local name, value = line:match('^([^:]+): *([^\r]*)')
    if not name then return { status = status, headers = headers } end
    name = name:lower()
    headers[name] = headers[name] or {}
    table.insert(headers[name], value)
  end
end

-- Returns nil for a body that is too large or incomplete.
local function read_body(socket, headers)
  if headers['content-length'] then
    local length = tonumber(headers['content-length'][1])
    return length == 0 and '' or length <= max_body_bytes and socket:receive(length) or nil
  end
  local body = ''
  while #body <= max_body_bytes do
    if headers['transfer-encoding'] then
      local length = tonumber((socket:receive('*l') or ''):match('^%x+') or '', 16)
      if length == 0 then return body end
      local chunk = length and #body + length <= max_body_bytes and socket:receive(length + 2)
      if not chunk then return nil end
      body = body .. chunk:sub(1, length)
    else
      local part = socket:receive(1024)
      if not part or part == '' then return body end
      body = body .. part
    end
  end
end

-- `to` is a backend, or a port of this proxy. The routes of that port see the client's address.
local function send(txn, head, to, client_headers, only, wants_body)
  local is_own = to:find('^%d+$')
  local request = request_text(head, not is_own and to, client_headers, only)
  if is_own then
    local client = txn.sf:src()
    request = (client:find(':') and 'PROXY TCP6 %s :: 1 %s\r\n' or 'PROXY TCP4 %s 0.0.0.0 1 %s\r\n'):format(client, to) .. request
  end
  local socket, response = core.tcp(), nil
  socket:settimeout(60)
  if socket:connect(is_own and 'unix@/self-' .. to .. '.sock' or 'unix@/mirror.sock') and socket:send(request) then
    -- Interim responses are skipped.
    for _ = 1, 4 do
      response = read_head(socket)
      if not response or response.status >= 200 then break end
      response = nil
    end
  end
  if response and wants_body(response.status) then response.body = read_body(socket, response.headers) end
  socket:close()
  return response
end

local function reply(txn, response)
  for name in pairs(hop_by_hop) do response.headers[name] = nil end
  if not response.body or txn.sf:method() == 'HEAD' then response.body, response.headers['content-encoding'] = nil, nil end
  txn:done(response)
end

-- Sets txn.auth to the service's status. After any failure it stays 0, which the rules refuse.
core.register_action('authenticate', { 'http-req' }, function(txn, variable, to, only, mode)
  local function is_relayed(status) return mode == 'relay' and status >= 300 end
  local response = send(txn, txn:get_var(variable), to, txn.sf:req_hdrs(), only ~= 'all' and set_of(only), is_relayed)
  if not response then return end
  if is_relayed(response.status) then return reply(txn, response) end
  for index, cookie in ipairs(response.headers['set-cookie'] or {}) do txn:set_var('txn.cookie' .. index, cookie) end
  txn:set_var('txn.challenge', table.concat(response.headers['www-authenticate'] or {}, ', '))
  txn:set_priv(response.headers)
  txn:set_var('txn.auth', response.status)
end, 4)

-- If the page cannot be fetched, the client gets the pod's own response.
core.register_action('error-page', { 'http-res' }, function(txn, variable, to)
  local head = txn:get_var(variable):gsub('{status}', txn.sf:status())
  local response = send(txn, head, to, '', nil, function() return true end)
  if response and response.body then reply(txn, response) end
end, 2)
