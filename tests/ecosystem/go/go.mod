module ecosystem

go 1.27

require (
	github.com/IBM/sarama v1.63.0
	github.com/segmentio/kafka-go v0.4.51
	github.com/twmb/franz-go v1.22.6
	github.com/twmb/franz-go/pkg/kadm v1.20.2
	golang.org/x/oauth2 v0.38.0
)
