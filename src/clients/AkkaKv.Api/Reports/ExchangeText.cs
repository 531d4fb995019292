namespace AkkaKv.Api.Reports;

/// <summary>A running comparison as text: <c>partition 12 with node-3 (moving objects, 40 keys differ, 12 moved)</c>.</summary>
internal static class ExchangeText
{
    public static string Of(ExchangeInfo exchange)
    {
        string step = exchange.Step.Replace('-', ' ');
        string keys = exchange.DifferingKeys == 0
            ? ""
            : $", {Shown.Count(exchange.DifferingKeys)} keys differ, {Shown.Count(exchange.KeysMoved)} moved";
        string waiting = exchange.WaitingFor.Length == 0 ? "" : $"; {exchange.WaitingFor}";
        return $"partition {exchange.Partition} with {exchange.Peer} ({step}{keys}{waiting})";
    }
}
