using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using AkkaKv.Api.Pbm;
using AkkaKv.Api.Sockets;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Pbm;

/// <summary>Sends each command on a connection of its own.</summary>
/// <param name="readSecurity">The settings with the profile, and those of options and variables alone.</param>
internal sealed class PbmClient(Uri url, Func<(ClientSecurityOptions All, ClientSecurityOptions Named)> readSecurity)
{
    // A host sends a heartbeat every second.
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan NoticeDelay = TimeSpan.FromSeconds(3);

    public string Host => url.Authority;

    public Action<string>? ReportWait { get; init; }

    /// <param name="print">Gets each line, and null for a heartbeat. It returns false when the output has no reader.</param>
    /// <returns>The last response, also for a failed connection.</returns>
    public async Task<PbmResponse> SendAsync(PbmVerb verb, PbmRequest request, Func<string?, bool> print, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(SilenceMax);
        bool isSent = false;
        try
        {
            var host = new DnsEndPoint(url.IdnHost, url.Port);
            using Socket socket = await new SocketDialler(TimeProvider.System).ConnectAsync(host, silence.Token);
            await using var plain = new NetworkStream(socket);
            await using var secure = new SslStream(plain);
            (PbmLines lines, Credentials? login) = await OpenAsync(plain, secure, silence.Token);
            isSent = true;
            await lines.WriteAsync(request with { User = login?.User, Secret = login?.Secret }, silence.Token);
            PbmResponse response;
            while ((response = await lines.ReadAsync<PbmResponse>(silence.Token)).End is null)
            {
                silence.CancelAfter(Timeout.InfiniteTimeSpan);
                if (!print(response.Text) && !verb.ChangesMembers)
                    return new PbmResponse(End: PbmEnd.Ok);
                silence.CancelAfter(SilenceMax);
            }

            return response;
        }
        catch (AuthenticationException refused)
        {
            return new PbmResponse($"TLS with {Host} failed: {refused.GetBaseException().Message} Check --ca.", PbmEnd.Denied);
        }
        catch (Exception failure) when (failure is SocketException or IOException or JsonException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return FailureOf(failure, verb, isSent);
        }
    }

    private async Task<(PbmLines Lines, Credentials? Login)> OpenAsync(Stream plain, SslStream secure, CancellationToken cancellation)
    {
        var lines = new PbmLines(plain);
        Task<PbmGreeting> reading = lines.ReadAsync<PbmGreeting>(cancellation);
        await ((Task)reading).WaitAsync(NoticeDelay, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!reading.IsCompleted)
            ReportWait?.Invoke($"Waiting for a greeting from {Host}. The command host usually has the port {PbmGreeting.DefaultPort}.");
        PbmGreeting greeting = await reading;
        if (greeting.Protocol != PbmGreeting.Current)
            throw new JsonException();
        BenchSecurity security = BenchSecurity.Read(SecurityFor(greeting), greeting.Tls ? [] : [url]);
        if (greeting.Tls)
        {
            security.Tls.TargetHost = url.IdnHost;
            await secure.AuthenticateAsClientAsync(security.Tls, cancellation);
            lines = new PbmLines(secure);
        }

        return (lines, greeting.Login ? security.Credentials : null);
    }

    // Any local user can listen on a free port and send any greeting. So a profile's token goes only to a node of its authority.
    private ClientSecurityOptions SecurityFor(PbmGreeting greeting)
    {
        (ClientSecurityOptions all, ClientSecurityOptions named) = readSecurity();
        return (greeting, all.AuthorityFile) switch
        {
            ({ Tls: true }, null) => throw new UsageException($"{Host} uses TLS. Give the cluster's ca.crt with --ca"),
            ({ Tls: true }, _) => all,
            ({ Login: false }, _) when named.AuthorityFile is null => new ClientSecurityOptions(),
            (_, null) => named,
            _ => throw new UsageException($"{Host} has no TLS, but --ca or the profile expects it. Nothing was sent. Check the port"),
        };
    }

    private PbmResponse FailureOf(Exception failure, PbmVerb verb, bool isSent)
    {
        string reason = failure switch
        {
            JsonException => $"its protocol is not {PbmGreeting.Current}",
            OperationCanceledException => "it does not respond",
            _ => failure.GetBaseException().Message.TrimEnd('.'),
        };
        if (!isSent)
        {
            return new PbmResponse(
                $"No command host of AkkaKv is at {Host} ({reason}). Run this on the node's machine, and check its Akka:CommandPort "
                    + $"(usually {PbmGreeting.DefaultPort}).",
                PbmEnd.Unavailable);
        }

        return verb.ChangesMembers
            ? new PbmResponse($"Lost {Host} ({reason}). The change may have begun: check 'akkakv pbm cluster show'.", PbmEnd.Indeterminate)
            : new PbmResponse($"Lost {Host} ({reason}). Check that the node runs.", PbmEnd.Unavailable);
    }
}
