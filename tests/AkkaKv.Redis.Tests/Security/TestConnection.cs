using System.IO.Pipelines;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>A connection in memory. A semicolon separates the lines that it sends, and a space those that it receives.</summary>
internal sealed class TestConnection : DefaultConnectionContext, IDuplexPipe
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);
    private static readonly PipeOptions Unbounded = new(pauseWriterThreshold: 0, useSynchronizationContext: false);

    private readonly Pipe _requests = new(Unbounded);
    private readonly Pipe _replies = new(Unbounded);
    private readonly Task _serving;

    public TestConnection(Func<ConnectionContext, Task> serve, X509Certificate2? certificate)
    {
        Transport = this;
        Features.Set(Place = new OpenConnection(this, isReserved: false, TimeProvider.System));
        Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature { ClientCertificate = certificate });
        _serving = Task.Run(() => ServeAsync(serve));
    }

    public OpenConnection Place { get; }

    public bool IsAborted { get; private set; }

    PipeReader IDuplexPipe.Input => _requests.Reader;

    PipeWriter IDuplexPipe.Output => _replies.Writer;

    public async Task SendAsync(string lines) =>
        await _requests.Writer.WriteAsync(Encoding.Latin1.GetBytes($"{lines};".Replace(";", "\r\n", StringComparison.Ordinal)));

    /// <summary>For Redis: waits for the replies.</summary>
    public async Task<string> AskAsync(string lines)
    {
        await SendAsync($"{lines};ping end");
        return (await ReadAsync(until: "$3 end"))[..^"$3 end".Length].TrimEnd();
    }

    /// <summary>Sends the last lines, and waits for all replies.</summary>
    public async Task<string> FinishAsync(string lines)
    {
        await SendAsync(lines);
        await _requests.Writer.CompleteAsync();
        return await ReadAsync();
    }

    /// <summary>As <see cref="FinishAsync"/>, for bytes that are no lines.</summary>
    public async Task<byte[]> FinishRawAsync(string bytes)
    {
        await _requests.Writer.WriteAsync(Encoding.Latin1.GetBytes(bytes));
        await _requests.Writer.CompleteAsync();
        using var replies = new MemoryStream();
        await _replies.Reader.CopyToAsync(replies).WaitAsync(WaitMax);
        return replies.ToArray();
    }

    /// <param name="until">Null waits until the node ends the connection.</param>
    public async Task<string> ReadAsync(string? until = null)
    {
        for (var text = new StringBuilder(); ;)
        {
            ReadResult read = await _replies.Reader.ReadAsync().AsTask().WaitAsync(WaitMax);
            text.Append(Encoding.Latin1.GetString(read.Buffer)).Replace("\r\n", " ");
            _replies.Reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted || (until is not null && text.ToString().Contains(until, StringComparison.Ordinal)))
                return text.ToString().TrimEnd();
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        IsAborted = true;
        _requests.Writer.Complete(abortReason);
    }

    /// <summary>Throws what the facade has thrown.</summary>
    public override async ValueTask DisposeAsync()
    {
        await _requests.Writer.CompleteAsync();
        await _serving.WaitAsync(WaitMax);
        await base.DisposeAsync();
    }

    private async Task ServeAsync(Func<ConnectionContext, Task> serve)
    {
        try
        {
            await serve(this);
        }
        finally
        {
            await _replies.Writer.CompleteAsync();
        }
    }
}
