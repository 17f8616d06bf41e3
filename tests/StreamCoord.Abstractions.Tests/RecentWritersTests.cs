using Microsoft.Extensions.Time.Testing;
using StreamCoord.Figures;

namespace StreamCoord.Abstractions.Tests;

public sealed class RecentWritersTests
{
    [Fact]
    public void Writers_AreBounded_AndForgottenAnHourAfterTheirLastWrite()
    {
        var time = new FakeTimeProvider();
        (TopicId orders, TopicId mails) = (new(Guid.NewGuid()), new(Guid.NewGuid()));
        var writers = new RecentWriters(time);
        Enumerable.Range(0, 600).ToList().ForEach(client => writers.Note(orders, $"{client}"));
        Assert.Equal(500, writers.ByTopic()[orders].Length);

        time.Advance(TimeSpan.FromMinutes(40));
        writers.Note(orders, "7");
        time.Advance(TimeSpan.FromMinutes(40));
        Assert.Equal(["7"], writers.ByTopic()[orders]);

        writers.Note(mails, "new");
        Assert.Equal(["new"], writers.ByTopic()[mails]);
    }
}
