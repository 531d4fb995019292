using System.Diagnostics.Metrics;

namespace AkkaKv.Server.Tests.Metrics;

public sealed class ExpositionTests
{
    [Fact]
    public async Task A_counter_has_its_suffix_and_all_its_digits()
    {
        using var meter = new Meter("m");
        meter.CreateObservableCounter("m.opens", () => 9_007_199_254_740_993L, unit: null, "Services opened.");

        (await LinesAsync(meter)).ShouldBe(
            ["# HELP m_opens_total Services opened.", "# TYPE m_opens_total counter", "m_opens_total 9007199254740993"]);
    }

    [Fact]
    public async Task Hostile_labels_help_and_names_stay_inside_their_line()
    {
        using var meter = new Meter("m");
        meter.CreateObservableGauge("m.9-lives", () => Of(1, "na.me", "a\\b\"} 5\nm_fake 7"), unit: null, "One\\two\nthree \"four\"");

        string.Join('\n', await LinesAsync(meter)).ShouldBe(
            """
            # HELP m_9_lives One\\two\nthree "four"
            # TYPE m_9_lives gauge
            m_9_lives{na_me="a\\b\"} 5\nm_fake 7"} 1
            """);
    }

    [Fact]
    public async Task Infinite_and_undefined_numbers_are_spelled_as_Prometheus_reads_them()
    {
        using var meter = new Meter("m");
        double[] values = [double.PositiveInfinity, double.NegativeInfinity, double.NaN, 1e300, 0.1];
        meter.CreateObservableGauge("m.v", () => values.Select((value, at) => Of(value, "at", at)));

        string.Join('\n', await LinesAsync(meter)).ShouldBe(
            """
            # TYPE m_v gauge
            m_v{at="0"} +Inf
            m_v{at="1"} -Inf
            m_v{at="2"} NaN
            m_v{at="3"} 1E+300
            m_v{at="4"} 0.1
            """);
    }

    [Fact]
    public async Task Only_the_meter_itself_is_shown_and_nothing_without_a_value()
    {
        using var meter = new Meter("m");
        using var twin = new Meter("m");
        meter.CreateObservableGauge("m.none", () => Array.Empty<Measurement<double>>());
        twin.CreateObservableGauge("m.other", () => 1.0);

        (await LinesAsync(meter)).ShouldBeEmpty();
    }

    private static async Task<string[]> LinesAsync(Meter meter) =>
        [.. (await Scrape.TextAsync(meter)).Split('\n').Where(line => line is not ("" or "# EOF")).Order(StringComparer.Ordinal)];

    private static Measurement<double> Of(double value, string name, object label) =>
        new(value, new KeyValuePair<string, object?>(name, label));
}
