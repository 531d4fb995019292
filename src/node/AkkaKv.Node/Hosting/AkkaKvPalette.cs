using System.Threading.Channels;
using Akka.Actor;
using AkkaKv.Api.Pbm;
using AkkaKv.Node.Pbm;
using Petabridge.Cmd;
using Petabridge.Cmd.Host;

namespace AkkaKv.Node.Hosting;

/// <summary>
/// The store's commands as a palette for Petabridge.Cmd. It was never compiled against that package; see docs/using/management.md.
/// </summary>
public sealed class AkkaKvPalette() : CommandPaletteHandler(Definitions)
{
    private const string Prefix = PbmVerb.Store + " ";

    private static readonly PbmVerb[] Verbs = [.. PbmVerb.All.Where(static verb => verb.Name.StartsWith(Prefix, StringComparison.Ordinal))];
    private static readonly CommandPalette Definitions = new(PbmVerb.Store, Verbs.Select(DefinitionOf).ToArray());

    /// <inheritdoc/>
    public override Props HandlerProps { get; } = Props.Create<HandlerActor>();

    private static CommandDefinition DefinitionOf(PbmVerb verb)
    {
        var builder = new CommandDefinitionBuilder().WithName(verb.Name[Prefix.Length..]).WithDescription(verb.Description);
        foreach (PbmOption option in verb.Options)
        {
            builder = builder.WithArgument(argument => argument.WithName(option.Name).WithDescription(option.Description)
                .IsMandatory(option.IsRequired).WithSwitch($"-{option.Name[0]}").WithSwitch($"--{option.Name}"));
        }

        return builder.Build();
    }

    private static async Task<CommandResponse> RunAsync(ActorSystem system, PbmVerb verb, Command command)
    {
        var request = new PbmRequest(
            verb.Name, command.Arguments.ToDictionary(given => NameOf(given.Item1), given => given.Item2, StringComparer.Ordinal));
        var node = AkkaKvExtension.Of(system);
        var target = new CommandTarget(node.Api, Tls: null, () => system, TimeProvider.System)
        {
            Backups = () => node.Node?.Backups ?? [],
            Loops = () => node.Node?.Loops ?? [],
        };
        var caller = new CommandCaller(node.Api.Access, certificate: null);
        var output = Channel.CreateUnbounded<string>();
        var call = new CommandCall(target, request, output.Writer, detail => caller.Audit(verb, detail), CancellationToken.None);

        // The request has no credentials, so a node with logins refuses it.
        await caller.LoginAsync(request, call.Cancellation);
        caller.Check(CommandTable.VerbOf(request), call.Key);
        await CommandTable.RunAsync(call);
        output.Writer.Complete();
        return new CommandResponse(string.Join('\n', await output.Reader.ReadAllAsync(call.Cancellation).ToArrayAsync(call.Cancellation)));

        string NameOf(string flag) => verb.Options.FirstOrDefault(option => flag == $"-{option.Name[0]}")?.Name ?? flag.TrimStart('-');
    }

    private sealed class HandlerActor : CommandHandlerActor
    {
        public HandlerActor()
            : base(Definitions)
        {
            foreach (PbmVerb verb in Verbs)
                Process(verb.Name[Prefix.Length..], command => Answer(verb, command));
        }

        private void Answer(PbmVerb verb, Command command) =>
            _ = RunAsync(Context.System, verb, command).PipeTo(Sender, Self, failure: cause => new ErroredCommandResponse(cause.Message));
    }
}
