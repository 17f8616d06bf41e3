namespace StreamCoord.Api.Models;

/// <summary>What a member of a group reads.</summary>
/// <param name="From">Where it starts in a partition without a committed offset: earliest (the default) or latest.</param>
/// <param name="WaitForTopics">Whether a topic that does not exist is read once it does, from its start, instead of being refused.</param>
public sealed record ConsumerCreation(IReadOnlyList<string> Topics, string? From = null, bool WaitForTopics = false);

/// <summary>A member of a group, and its address on the silo that has it.</summary>
public sealed record CreatedConsumer(string Name, string Url);

/// <summary>The records after a consumer's last commit, and the receipt that commits them.</summary>
public sealed record PolledRecords(IReadOnlyList<WholeRecord> Records, string Receipt);

/// <summary>Says that the records of a poll are processed.</summary>
public sealed record PollReceipt(string Receipt);

/// <summary>The offsets that a group reads next.</summary>
public sealed record GroupOffsetsBody(IReadOnlyList<PartitionOffset> Offsets);
