using System.CommandLine;
using System.Text.Json;
using AkkaKv.Simulation.Checkers;

namespace AkkaKv.Simulation.Running;

/// <summary>Checks a history of real processes as the simulator checks its own.</summary>
internal static class HistoryCommand
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Strict) { PropertyNameCaseInsensitive = true };

    public static Command Build()
    {
        var file = new Argument<string>("FILE") { Description = "JSON Lines with key, invoked, returned, found, wrote, missed." };
        var command = new Command("history", "Checks that the calls on each key of a history are linearizable.") { file };
        command.SetAction(parse => Run(Read(parse.GetRequiredValue(file))));
        return command;
    }

    private static List<RegisterCall> Read(string path)
    {
        try
        {
            List<RegisterCall> calls =
                [.. File.ReadLines(path).Select(static line => JsonSerializer.Deserialize<RegisterCall>(line, Json)!)];
            return calls.Count > 0 && calls.TrueForAll(static call => call is not null && !(call.Returned < call.Invoked))
                ? calls
                : throw new UsageException($"{path} must have calls, and none may return before it is invoked.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new UsageException($"{path} cannot be read: {failure.Message}");
        }
    }

    private static int Run(List<RegisterCall> calls)
    {
        RegisterCall?[] verdicts = [.. calls.GroupBy(static call => call.Key, StringComparer.Ordinal)
            .Select(static key => Linearizability.FirstImpossible([.. key]))];
        RegisterCall[] impossible = [.. verdicts.OfType<RegisterCall>()];
        foreach (RegisterCall call in impossible)
            Console.WriteLine($"no order explains {call}");
        Console.WriteLine($"{calls.Count} calls on {verdicts.Length} keys; {impossible.Length} keys are not linearizable");
        return impossible.Length == 0 ? 0 : 1;
    }
}
