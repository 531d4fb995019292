using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Workload;

/// <summary>A restore that replaces one list by uploads. Each element has the number of its upload.</summary>
internal sealed class UploadSession(ChainSession client, EntryKey key)
{
    public const int Elements = Pieces * PieceElements;

    private const int Pieces = 3;
    private const int PieceElements = 4;

    public static StoreKey[] Keys { get; } =
        [StoreKey.Of(ChainSession.Bucket, "uploaded"u8), StoreKey.Of(StrongNames.Prefix + ChainSession.Bucket, "uploaded"u8)];

    /// <param name="number">From 1.</param>
    public void Upload(int number, Action done) => Send(number, step: 0, repetitions: 2, done);

    private static UploadStep StepOf(int number, int step)
    {
        string values = string.Join(',', Enumerable.Repeat($"\"({number})\"", PieceElements));
        string json = step == 1 ? "[]" : $$"""[{"op":"push","path":"","values":[{{values}}]}]""";
        return new UploadStep(step == 0 ? UploadVerb.Begin : step > Pieces + 1 ? UploadVerb.Commit : UploadVerb.Add, (ulong)number, step)
        {
            Content = new ValueContent(Encoding.ASCII.GetBytes(json), step == 1 ? ContentTypes.Structured : ContentTypes.Update, 1),
        };
    }

    private void Send(int number, int step, int repetitions, Action done) => client.Put(key, StepOf(number, step).ToPut(), isDone =>
    {
        if (isDone && StepOf(number, step).Verb != UploadVerb.Commit)
            Send(number, step + 1, repetitions, done);
        else if (!isDone && repetitions > 0)
            Send(number, step, repetitions - 1, done);
        else
            done();
    });
}
