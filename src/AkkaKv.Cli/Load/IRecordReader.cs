namespace AkkaKv.Cli.Load;

/// <summary>Reads a file record by record, never more than one into memory.</summary>
internal interface IRecordReader
{
    IEnumerable<LoadItem> Read();
}
