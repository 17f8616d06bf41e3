namespace StreamCoord.Api.Models;

/// <summary>One page of a filtered and sorted list.</summary>
/// <param name="Total">The number of items that match the filter, on all pages.</param>
public sealed record Page<T>(IReadOnlyList<T> Items, int Total);
