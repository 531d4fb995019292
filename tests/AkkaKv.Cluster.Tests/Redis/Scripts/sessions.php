<?php
// Three requests of one visitor. Only the handler and the server are set, so the sessions use locks and the binary protocol.
set_error_handler(fn (int $level, string $text) => throw new ErrorException($text));
ini_set("session.save_handler", "memcached");
ini_set("session.save_path", "127.0.0.1:$argv[1]");

function check(bool $holds, string $rule): void
{
    if (!$holds) {
        throw new LogicException($rule);
    }
}

function visit(string $id): array
{
    $_SESSION = [];
    session_id($id);
    check(session_start(), "the session starts");
    return $_SESSION;
}

check((bool) ini_get("memcached.sess_binary_protocol"), "the binary protocol is the default");
$id = session_create_id();
check(visit($id) === [], "a new session is empty");
$_SESSION["cart"] = ["tea", "milk"];
session_write_close();

// An unchanged session is only touched.
check(visit($id) === ["cart" => ["tea", "milk"]], "the second request finds the cart");
session_write_close();

check(visit($id) === ["cart" => ["tea", "milk"]], "the third request finds the cart");
session_destroy();
check(visit($id) === [], "a destroyed session is empty");
