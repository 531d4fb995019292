using System.Text;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Tests.Options;

public sealed class SavedSettingsTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-32")]
    public void Numbers_and_encodings_of_other_programs_are_read(string encoding)
    {
        NodeSettings settings =
            Read("""{"Gossip":{"PhiThreshold":8.5E+00},"Cluster":{"W":3.0,"R":" 1 "},"Limits":{"ValueBytesMax":1e6}}""", encoding).Options!;

        (settings.Upkeep.Membership.Phi.Threshold, settings.Cluster.W, settings.Cluster.R, settings.Limits.ValueBytesMax).ShouldBe((8.5, 3, 1, 1_000_000));
    }

    [Theory]
    [InlineData("{\n  x", "(line 2, byte 3)")]
    [InlineData("""{"Cluster":{"W":2.5}}""", "a whole number")]
    [InlineData("""{"Limits":{"KeyBytesMax":"1.000"}}""", "found \"1.000\"")]
    public void A_refusal_names_the_cause(string text, string cause) => Read(text, "utf-8").Errors.ShouldHaveSingleItem().ShouldContain(cause);

    private static OptionsResult Read(string text, string encoding)
    {
        using var scratch = new ScratchDirectory();
        var errors = new List<string>();
        string file = scratch.Write("akkakv.json", Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + text));
        return OptionsReader.Read(SettingsSources.File(file, errors), errors);
    }
}
