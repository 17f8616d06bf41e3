using StreamCoord.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>The rule decides the race in which a topic is created after a restore has found its name free.</summary>
public sealed class RestoreTopicRuleTests
{
    [Theory]
    [InlineData(null, 'a', ErrorCode.TopicAlreadyExists)]
    [InlineData('b', 'a', ErrorCode.TopicAlreadyExists)]
    [InlineData('a', 'a', null)]
    [InlineData('a', null, null)]
    public async Task AnExistingTopic_CanKeepOrLoseAMark_ButNotGainOne(char? present, char? wanted, ErrorCode? expected)
    {
        var topic = new TopicDescription("orders", TopicId.NewId(), [], 1, ConfigsOf(present));
        var change = new TopicChange.Configure(topic, ConfigsOf(wanted), ConfigsOf(wanted), IsByMirror: true);

        Assert.Equal(expected, (await new RestoreTopicRule().CheckAsync(change))?.Error);
    }

    private static Dictionary<string, string> ConfigsOf(char? id) =>
        id is { } digit ? new() { [TopicConfigs.Mirror] = RestoreMark.Of(new string(digit, RestoreMark.IdLength)) } : [];
}
