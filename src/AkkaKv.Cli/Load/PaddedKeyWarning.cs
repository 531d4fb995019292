using AkkaKv.Api.Spelling;

namespace AkkaKv.Cli.Load;

/// <summary>Warns of the first key with white space at an end, because a read without that space would not find it.</summary>
internal sealed class PaddedKeyWarning(IRecordReader records, TextWriter errors) : IRecordReader
{
    public IEnumerable<LoadItem> Read()
    {
        bool hasWarned = false;
        foreach (LoadItem item in records.Read())
        {
            if (!hasWarned && item.Key is { } key && key.AsSpan().Trim().Length < key.Length)
            {
                hasWarned = true;
                string cause = item.Header is null ? "" : " Spaces beside a separator are data, unless the header has such spaces too.";
                errors.WriteLine($"akkakv: the key \"{VisibleText.Of(key)}\" in line {item.Line} begins or ends with a space, "
                    + $"and is stored with it.{cause} Further such keys are not reported");
            }

            yield return item;
        }
    }
}
