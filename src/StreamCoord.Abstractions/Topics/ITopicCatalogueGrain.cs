namespace StreamCoord.Topics;

/// <summary>The list of topics. Key: 0. Use <see cref="TopicCatalogue"/> rather than this.</summary>
[Alias("StreamCoord.ITopicCatalogueGrain")]
internal interface ITopicCatalogueGrain : IGrainWithIntegerKey
{
    /// <summary>The names of all topics, unordered, including those being deleted.</summary>
    [Alias("List")]
    Task<IReadOnlyList<string>> List();
}
