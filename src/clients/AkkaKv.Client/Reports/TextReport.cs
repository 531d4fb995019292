namespace AkkaKv.Client.Reports;

/// <summary>A report for people: sentences, a table, sentences.</summary>
internal sealed record TextReport(IReadOnlyList<string> Head, TextTable Table, IReadOnlyList<string> Foot);

/// <summary>A table as data. Each row has a cell for each column.</summary>
internal sealed record TextTable(IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<string>> Rows);
