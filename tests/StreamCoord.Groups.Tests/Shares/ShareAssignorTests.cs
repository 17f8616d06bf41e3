using StreamCoord.Groups.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Groups.Tests.Shares;

public sealed class ShareAssignorTests
{
    [Fact]
    public void ARollingRestart_TakesOnlyTheShareOfEachNewMember()
    {
        List<HashSet<int>> members = [.. Enumerable.Range(0, 8).Select(_ => new HashSet<int>())];
        Balance(members, 24);
        int taken = 0;

        for (int restart = 0; restart < 8; restart++)
        {
            members.RemoveAt(0);
            taken += Balance(members, 24);
            members.Add([]);
            taken += Balance(members, 24);
        }

        Assert.Equal(24, taken);
    }

    [Fact]
    public void AnyChange_EndsBalanced_AndThenStays()
    {
        var random = new Random(TestSeed.Next());
        for (int run = 0; run < 200; run++)
        {
            (List<HashSet<int>> members, int partitions) = (
                [
                    [],
                ],
                random.Next(1, 12)
            );
            for (int step = 0; step < 40; step++)
            {
                members.RemoveAll(_ => random.Next(8) == 0);
                members.AddRange(Enumerable.Range(0, random.Next(members.Count == 0 ? 1 : 0, 5)).Select(_ => new HashSet<int>()));
                partitions += random.Next(20) == 0 ? 1 : 0;

                Balance(members, partitions);

                int sharing = (members.Count + partitions - 1) / partitions;
                Assert.All(Enumerable.Range(0, partitions), each => Assert.Equal(sharing, members.Count(member => member.Contains(each))));
                Assert.InRange(members.Min(member => member.Count), Math.Max(1, members.Max(member => member.Count) - 1), partitions);
                Assert.Equal(0, Balance(members, partitions));
            }
        }
    }

    // Returns how many partitions the members have lost.
    private static int Balance(List<HashSet<int>> members, int partitions)
    {
        int[][] before = [.. members.Select(member => member.ToArray())];
        ShareAssignor.Balance(members, partitions);
        return before.Zip(members, (had, has) => had.Except(has).Count()).Sum();
    }
}
