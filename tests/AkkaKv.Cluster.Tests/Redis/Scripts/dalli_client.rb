# The calls of Rails' cache and session store. Arguments: the port, and for a secure node a user, a password and the authority.
require "dalli"
require "openssl"

def check(found, expected)
  raise "found #{found.inspect} instead of #{expected.inspect}" unless found == expected
end

port, username, password, ca_file = ARGV
login = username ? { username: username, password: password, ssl_context: OpenSSL::SSL::SSLContext.new } : {}
login[:ssl_context]&.set_params(ca_file: ca_file, verify_hostname: false)
cache = Dalli::Client.new("127.0.0.1:#{port}", login)
check(cache.fetch("dalli:page", 600) { { title: "Tea" } }, { title: "Tea" })
check(cache.get("dalli:page"), { title: "Tea" })
cache.add("dalli:page", 1)
cache.replace("dalli:absent", 1)
check([cache.get("dalli:page"), cache.get("dalli:absent")], [{ title: "Tea" }, nil])
cache.cas("dalli:page") { |page| page.merge(views: 1) }
check(cache.gat("dalli:page", 60), { title: "Tea", views: 1 })
check([cache.touch("dalli:page", 60), cache.touch("dalli:absent", 60)], [true, nil])
check([cache.incr("dalli:n"), cache.incr("dalli:n", 1, 0, 10), cache.incr("dalli:n", 5), cache.decr("dalli:n", 20)], [nil, 10, 15, 0])

items = (1..50).to_h { |number| ["dalli:#{number * 40}", "x" * number] }
cache.multi { items.each { |key, value| cache.set(key, value) } }
check([cache.delete("dalli:page"), cache.get("dalli:page")], [true, nil])

# That user is no operator, and Dalli 3.0's get_multi fails with TLS on any server.
exit if username
check(cache.get_multi((1..2000).map { |number| "dalli:#{number}" }), items)
check(cache.stats.values.first["version"], cache.version.values.first)
