using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;

namespace AkkaKv.Persistence.Tests;

/// <summary>The warnings of some actor systems.</summary>
internal sealed class Warnings
{
    private readonly ConcurrentQueue<string> _texts = new();

    public string[] With(string part) => [.. _texts.Where(text => text.Contains(part, StringComparison.Ordinal))];

    public AkkaConfigurationBuilder Listen(AkkaConfigurationBuilder akka) => akka
        .AddHocon("akka { loglevel = WARNING, loggers = [], stdout-loglevel = OFF }", HoconAddMode.Prepend)
        .WithActors((system, _) => { system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(_texts))), typeof(Warning)); });

    internal sealed class Listener : ReceiveActor
    {
        public Listener(ConcurrentQueue<string> texts) => Receive<Warning>(warning => texts.Enqueue($"{warning.Message}"));
    }
}
