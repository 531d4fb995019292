using System.Reflection;
using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace TestHost;

/// <summary>Runs the tier Quick of an assembly, and prints the start and the result of each test, and then the counts.</summary>
/// <param name="skips">The lines of skips.txt.</param>
internal sealed class QuickTests(string[] skips) : IMessageSink, ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
{
    private readonly List<ITestCase> _found = [];
    private readonly TaskCompletionSource _discovery = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ITestAssemblyFinished> _run = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _failures;

    public async Task<int> RunAsync(Assembly assembly, string pattern)
    {
        using var framework = new XunitTestFramework(new NullMessageSink());
        framework.GetDiscoverer(Reflector.Wrap(assembly)).Find(includeSourceInformation: false, this, this);
        await _discovery.Task;
        ITestCase[] quick = [.. _found.Where(test => IsQuick(test) && Regex.IsMatch(test.DisplayName, pattern))];
        ITestCase[] skipped = [.. quick.Where(test => WhySkipped(test) is not null)];
        foreach (ITestCase test in skipped)
            Console.WriteLine($"SKIPPED {test.DisplayName}: {WhySkipped(test)}");
        framework.GetExecutor(assembly.GetName()).RunTests(quick.Except(skipped), this, this);
        ITestAssemblyFinished end = await _run.Task;
        int passed = end.TestsRun - end.TestsFailed - end.TestsSkipped;
        Console.WriteLine($"{assembly.GetName().Name}: {passed} passed, {_failures} failed, {end.TestsSkipped + skipped.Length} skipped");
        return _failures == 0 ? 0 : 1;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseDiscoveryMessage found:
                _found.Add(found.TestCase);
                break;
            case IDiscoveryCompleteMessage:
                _discovery.SetResult();
                break;
            case ITestStarting starting:
                Console.WriteLine($"STARTED {starting.Test.DisplayName}");
                break;
            case ITestPassed passed:
                Console.WriteLine($"PASSED {passed.Test.DisplayName}");
                break;
            case ITestSkipped skipped:
                Console.WriteLine($"SKIPPED {skipped.Test.DisplayName}: {skipped.Reason}");
                break;
            case IFailureInformation failure:
                _failures++;
                string details = $"\n{ExceptionUtility.CombineMessages(failure)}\n{ExceptionUtility.CombineStackTraces(failure)}";
                Console.WriteLine($"FAILED {(message as ITestMessage)?.Test.DisplayName}{details.ReplaceLineEndings("\n    ")}");
                break;
            case ITestAssemblyFinished end:
                _run.SetResult(end);
                break;
        }

        return true;
    }

    /// <summary>Each option of xUnit has its default.</summary>
    public TValue GetValue<TValue>(string name) => default!;

    public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();

    private static bool IsQuick(ITestCase test) => !test.Traits.TryGetValue("Tier", out List<string>? tiers) || tiers.Contains("Quick");

    private string? WhySkipped(ITestCase test)
    {
        int line = Array.FindIndex(skips, name => name is [not '#', ..] && test.DisplayName.Contains(name, StringComparison.Ordinal));
        return line < 0 ? null : skips[..line].Last(reason => reason.StartsWith('#'))[2..];
    }
}
