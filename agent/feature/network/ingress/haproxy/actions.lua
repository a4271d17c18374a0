-- What HAProxy's rules cannot do. Only routes that ask for it get here. Each thread has its own copy of these variables.

-- Sends a request to a socket in the jail; gives the answer's status, or nil.
local function ask(name, request)
  local socket = core.tcp()
  socket:settimeout(10)
  local line = socket:connect('unix@/' .. name) and socket:send(request) and socket:receive('*l')
  socket:close()
  return line and line:match('^HTTP/1%.%d (%d+)')
end

-- Passwords are checked by the agent: bcrypt in here would hold up every other request of the thread.
local max_remembered = 4096
local remembered, remembered_count = {}, 0

local function judge(file, given)
  if given == nil or #given > 512 or not given:match('^%a+ +[%w+/=]+$') then return 'wrong' end
  local key = file .. given
  if remembered[key] then return 'right' end
  local status = ask('passwords.sock', 'GET /' .. file .. ' HTTP/1.1\r\nhost: agent\r\nauthorization: ' .. given .. '\r\n\r\n')
  if status ~= '204' then return status == '401' and 'wrong' or 'unknown' end
  if remembered_count >= max_remembered then remembered, remembered_count = {}, 0 end
  remembered[key], remembered_count = true, remembered_count + 1
  return 'right'
end

core.register_action('check-password', { 'http-req' }, function(txn, file)
  txn:set_var('txn.password', judge(file, txn.f:req_fhdr('authorization')))
end, 1)

-- A request is mirrored whole or not at all, and never waits for its mirror.
local max_mirroring = 128
local mirroring = {}

core.register_action('mirror', { 'http-req' }, function(txn, backend)
  local method, body = txn.sf:method(), txn.f:req_body() or ''
  local length = txn.f:req_hdr_val('content-length')
  if length == nil and (method == 'POST' or method == 'PUT' or method == 'PATCH') then return end
  if (length or 0) ~= #body or txn.f:req_fhdr('transfer-encoding') or txn.f:req_fhdr('upgrade') then return end
  if (mirroring[backend] or 0) >= max_mirroring then return end
  local head = method .. ' ' .. txn.sf:pathq() .. ' HTTP/1.1\r\nskein-mirror: ' .. backend .. '\r\n'
  local request = head .. txn.sf:req_hdrs() .. body
  mirroring[backend] = (mirroring[backend] or 0) + 1
  core.register_task(function()
    pcall(ask, 'mirror.sock', request)
    mirroring[backend] = mirroring[backend] - 1
  end)
end, 1)
