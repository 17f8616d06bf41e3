namespace StreamCoord.Api.Models;

/// <summary>Throughput per second over the last sampling step.</summary>
public sealed record Rates(double RecordsIn, double BytesIn, double BytesOut);

/// <summary>Figures over time.</summary>
/// <param name="Timestamps">Ascending, in milliseconds since 1970.</param>
/// <param name="Values">By figure name, one value per timestamp; null where there is no sample.</param>
public sealed record Series(int StepMs, IReadOnlyList<long> Timestamps, IReadOnlyDictionary<string, double?[]> Values);
