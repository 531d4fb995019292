using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Pbm;

/// <summary>One connection: the greeting, TLS, one request and its responses.</summary>
/// <remarks>Only the first line is read. A browser must begin with an HTTP request line, so a web page cannot send a command.</remarks>
internal sealed class CommandConnection(PbmLines lines, CommandTarget target, CommandCaller caller)
{
    private const int UnsentLinesMax = 64;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    /// <param name="beginHandshake">Reports that a ClientHello has arrived.</param>
    /// <param name="beginLogin">Reports that a well-formed request has arrived.</param>
    /// <param name="tryAdmit">Takes a place for a command; the argument is true for a change of members.</param>
    [SuppressMessage("Security", "CA5359", Justification = "The login validates a client's certificate, and can explain a refusal.")]
    [SuppressMessage("Security", "MA0039", Justification = "As above.")]
    public static async Task ServeAsync(
        Socket socket, CommandTarget target, Action beginHandshake, Action beginLogin, Func<bool, bool> tryAdmit)
    {
        using var opening = new CancellationTokenSource(SilenceMax, target.Clock);
        try
        {
            socket.NoDelay = true;
            await using var plain = new NetworkStream(socket);
            await using SslStream? secure =
                target.Tls is null ? null : new SslStream(plain, leaveInnerStreamOpen: true, static (_, _, _, _) => true);
            var lines = new PbmLines(plain);
            bool requiresLogin = target.Node.Access is { RequiresLogin: true };
            await lines.WriteAsync(new PbmGreeting(PbmGreeting.Current, secure is not null, requiresLogin), opening.Token);
            if (secure is not null)
            {
                await secure.AuthenticateAsServerAsync((_, _, _, _) => new(AnswerHello()), state: null, opening.Token);
                lines = new PbmLines(secure);
            }

            var caller = new CommandCaller(target.Node.Access, secure?.RemoteCertificate as X509Certificate2);
            var connection = new CommandConnection(lines, target, caller);
            await connection.SendAsync(await connection.AnswerAsync(beginLogin, tryAdmit, opening.Token));
        }
        catch (Exception refused) when (refused is AuthenticationException or CryptographicException)
        {
            target.Tls?.Refuse(CommandCaller.Source, node: null, $"The TLS handshake failed: {refused.GetBaseException().Message}");
        }
        catch (Exception closed) when (IsClosed(closed))
        {
            // The client has left or is silent, or the host has closed the connection.
        }

        SslServerAuthenticationOptions AnswerHello()
        {
            beginHandshake();
            return target.Tls!.ServerOptions(protocols: null, target.Tls.Certificates.PeerContext);
        }
    }

    private static bool IsClosed(Exception failure) =>
        failure is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    private async Task<PbmResponse> AnswerAsync(Action beginLogin, Func<bool, bool> tryAdmit, CancellationToken opening)
    {
        try
        {
            PbmRequest request = await lines.ReadAsync<PbmRequest>(opening);
            await Task.Yield();
            PbmVerb verb = CommandTable.VerbOf(request);
            beginLogin();
            await caller.LoginAsync(request, opening);
            await RunAsync(verb, request, tryAdmit);
            return new PbmResponse(End: PbmEnd.Ok);
        }
        catch (Exception failure) when (!IsClosed(failure))
        {
            return ResponseOf(failure);
        }
    }

    private async Task RunAsync(PbmVerb verb, PbmRequest request, Func<bool, bool> tryAdmit)
    {
        using var stop = new CancellationTokenSource();
        var output = Channel.CreateBounded<string>(UnsentLinesMax);
        var call = new CommandCall(target, request, output.Writer, detail => caller.Audit(verb, detail), stop.Token);
        caller.Check(verb, call.Key);
        if (!tryAdmit(verb.ChangesMembers))
            throw new CommandException(PbmEnd.Unavailable, $"The node already runs {CommandHost.RunningMax} such commands. Retry later.");
        Task running = Task.Run(() => CommandTable.RunAsync(call), CancellationToken.None);
        _ = running.ContinueWith(_ => output.Writer.Complete(), TaskScheduler.Default);
        try
        {
            await ForwardAsync(output.Reader, () => caller.Check(verb, call.Key));
            await running;
        }
        finally
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // A heartbeat fails when the client has left. The end of its input is no such sign: netcat closes that half and reads on.
    private async Task ForwardAsync(ChannelReader<string> output, Action checkAccess)
    {
        while (true)
        {
            using var quiet = new CancellationTokenSource(HeartbeatInterval, target.Clock);
            Task<bool> more = output.WaitToReadAsync(quiet.Token).AsTask();
            await ((Task)more).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!more.IsCanceled && !await more)
                return;
            checkAccess();
            await SendAsync(new PbmResponse(output.TryRead(out string? line) ? line : null));
        }
    }

    private async Task SendAsync(PbmResponse response)
    {
        using var stalled = new CancellationTokenSource(SilenceMax, target.Clock);
        if (response.Text is { Length: > PbmLines.TextCharsMax } text)
            response = response with { Text = text[..PbmLines.TextCharsMax] + "…" };
        await lines.WriteAsync(response, stalled.Token);
    }

    private static PbmResponse ResponseOf(Exception failure) => failure switch
    {
        CommandException refused => refused.Response,
        AkkaKvAccessException => new(failure.Message, PbmEnd.Denied),
        AkkaKvRequestException => new(failure.Message, PbmEnd.Invalid),
        AkkaKvException => new(failure.Message, PbmEnd.Unavailable),
        JsonException => new(
            $"A request must be one line of JSON below {PbmLines.BytesMax} bytes, such as {{\"command\":\"cluster show\"}}.",
            PbmEnd.Invalid),
        _ => new($"The command failed unexpectedly, and may have had an effect. Report this: {failure}", PbmEnd.Indeterminate),
    };
}
