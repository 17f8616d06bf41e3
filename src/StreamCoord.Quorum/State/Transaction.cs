namespace StreamCoord.Quorum.State;

/// <summary>Writes that apply together, unless one of their rows has changed. A transaction therefore applies at most once.</summary>
/// <param name="Id">Lets the proposer find the transaction in the log.</param>
/// <param name="ReadIndex">The index of the state that the writes were computed from.</param>
/// <param name="Writes">The writes, in order.</param>
internal sealed record Transaction(Guid Id, long ReadIndex, IReadOnlyList<Write> Writes);

/// <summary>Sets a row, or deletes it if the value is null.</summary>
internal sealed record Write(string Table, string Key, string? Value);
