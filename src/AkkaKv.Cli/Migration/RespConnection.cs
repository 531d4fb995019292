using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>One connection to Redis or to a node. Each failure of the network is an <see cref="IOException"/>.</summary>
/// <remarks>No client library gives access to the bytes that a replica receives.</remarks>
internal sealed class RespConnection(Stream stream, TimeProvider time, CancellationToken stop) : IDisposable
{
    private const int DepthMax = 8;

    // Redis pings its replicas every 10 s, and gives them this time too.
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly byte[] _buffer = new byte[64 << 10];
    private Memory<byte> _unread;

    /// <summary>The bytes that were read so far.</summary>
    public long Position { get; private set; }

    private static IOException Malformed =>
        new("the reply is not in the protocol of Redis. Check the port, and whether it needs rediss://");

    /// <param name="alias">A name that the certificate may have in the place of the URL's host; null for none.</param>
    /// <exception cref="UsageException">The login or the certificate was refused.</exception>
    public static async Task<RespConnection> OpenAsync(
        Uri url, ClientSecurityOptions options, string? alias, TimeProvider time, CancellationToken stop)
    {
        (Credentials? credentials, SslClientAuthenticationOptions tls) = BenchSecurity.Read(options, [url]);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(url.IdnHost, url.Port, stop).AsTask().WaitAsync(ConnectTimeout, time, stop);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (url.Scheme == "rediss")
            {
                (stream, tls.TargetHost) = (new SslStream(stream), url.IdnHost);
                if (alias is not null && alias != url.IdnHost)
                    tls.RemoteCertificateValidationCallback = (_, certificate, _, errors) => IsValid(certificate, errors, alias);
                await ((SslStream)stream).AuthenticateAsClientAsync(tls, stop).WaitAsync(ConnectTimeout, time, stop);
            }

            var connection = new RespConnection(stream, time, stop);

            // Redis 5 has no users.
            string[] user = credentials?.User is { } name and not "default" ? [name] : [];
            if (credentials is not null)
                (await connection.AskAsync([RequestOf(["auth", .. user, credentials.Secret])]))[0].Required(url, "auth");
            socket = null;
            return connection;
        }
        catch (AuthenticationException refused)
        {
            throw new UsageException($"TLS with {url} has failed: {refused.GetBaseException().Message}");
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            throw new IOException($"cannot connect to {url}: {failure.Message}", failure);
        }
        finally
        {
            socket?.Dispose();
        }
    }

    /// <param name="parts">Bytes, or anything with a text.</param>
    public static Request RequestOf(params object[] parts) =>
        new(Array.ConvertAll(parts, static part => part as byte[] ?? Encoding.UTF8.GetBytes($"{part}")));

    /// <summary>Sends a pipeline.</summary>
    /// <param name="takesRedirects">MOVED and ASK are replies like any other.</param>
    /// <exception cref="IOException">Also for a reply that <see cref="RespValue.IsTransient"/>.</exception>
    public async Task<RespValue[]> AskAsync(IReadOnlyList<Request> requests, bool takesRedirects = false)
    {
        // A server stops reading while its replies wait.
        Task sending = SendAsync(requests);
        var replies = new RespValue[requests.Count];
        for (int at = 0; at < replies.Length; at++)
            replies[at] = await ReadAsync();
        await sending;
        return Array.Find(replies, one => !(takesRedirects && one.IsRedirect) && one.IsTransient) is { IsError: true } error
            ? throw new IOException(error.Text)
            : replies;
    }

    public Task SendAsync(params IReadOnlyList<Request> requests)
    {
        var output = new RespWriter((int)requests.Sum(static one => one.Bytes));
        foreach (Request request in requests)
            output.Bulks(request.Parts);
        return stream.WriteAsync(output.Written, stop).AsTask();
    }

    public async ValueTask<RespValue> ReadAsync(int depth = 0)
    {
        ReadOnlyMemory<byte> line = await ReadLineAsync();
        char type = (char)line.Span[0];
        if (type is '+' or '-' or ':')
            return new(type == '-', line[1..].ToArray(), []);
        if (type is not ('$' or '*') || !Request.TryParseInteger(line.Span[1..], out long size)
            || size > Array.MaxLength || depth > DepthMax)
            throw Malformed;
        if (type == '*' || size < 0)
        {
            List<RespValue> items = [];
            while (items.Count < size)
                items.Add(await ReadAsync(depth + 1));
            return new(IsError: false, Bytes: null, [.. items]);
        }

        var bytes = new byte[size];
        await TakeAsync(size, bytes);
        await TakeAsync(2);
        return new(IsError: false, bytes, []);
    }

    /// <summary>Skips the empty lines by which Redis keeps a waiting replica. The line is valid until the next read.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadLineAsync()
    {
        while (true)
        {
            if (_unread.Span.IndexOf((byte)'\n') is not (>= 0 and var end))
                await FillAsync();
            else if (Take(end + 1).TrimEnd("\r\n"u8) is { IsEmpty: false } line)
                return line;
        }
    }

    /// <param name="into">Null drops the bytes.</param>
    public async ValueTask TakeAsync(long count, byte[]? into = null)
    {
        for (long done = 0; done < count;)
        {
            if (_unread.IsEmpty)
                await FillAsync();
            Memory<byte> piece = Take((int)Math.Min(count - done, _unread.Length));
            if (into is not null)
                piece.CopyTo(into.AsMemory((int)done));
            done += piece.Length;
        }
    }

    public async Task SkipPastAsync(byte[] mark)
    {
        while (_unread.Span.IndexOf(mark) < 0)
        {
            Take(Math.Max(0, _unread.Length - mark.Length));
            await FillAsync();
        }

        Take(_unread.Span.IndexOf(mark) + mark.Length);
    }

    public void Dispose() => stream.Dispose();

    private static bool IsValid(X509Certificate? certificate, SslPolicyErrors errors, string alias) => errors == SslPolicyErrors.None
        || (errors == SslPolicyErrors.RemoteCertificateNameMismatch && certificate is X509Certificate2 full && full.MatchesHostname(alias));

    private Memory<byte> Take(int count)
    {
        Memory<byte> taken = _unread[..count];
        (_unread, Position) = (_unread[count..], Position + count);
        return taken;
    }

    private async Task FillAsync()
    {
        int kept = _unread.Length < _buffer.Length ? _unread.Length : throw Malformed;
        _unread.CopyTo(_buffer);
        try
        {
            int read = await stream.ReadAsync(_buffer.AsMemory(kept), stop).AsTask().WaitAsync(SilenceMax, time, stop);
            _unread = read > 0 ? _buffer.AsMemory(0, kept + read) : throw new IOException("the server has closed the connection");
        }
        catch (TimeoutException silent)
        {
            throw new IOException($"the server has sent nothing for {SilenceMax.TotalSeconds} s", silent);
        }
    }
}
